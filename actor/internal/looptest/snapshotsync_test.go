package looptest_test

import (
	"math"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A store that opens after a crash drops a snapshot that its log does not name.
func TestASnapshotIsConfirmedOnlyWhenTheDurableLogNamesIt(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	id := f.Elect()
	f.Apply(id, "a")
	events := func() int { return len(actortest.Events[*event.SnapshotSaved](f)) }
	f.Store(id).Set(func(s *actortest.Store) { s.Slow = true })

	first := f.Ask(id, &raftpb.TakeSnapshot{})
	f.Until("the snapshot is written", func() bool { return f.Status(id).SnapshotIndex > 0 })
	second := f.Ask(id, &raftpb.TakeSnapshot{})
	f.Pass(1)
	if got := events(); got != 0 {
		t.Errorf("got %d events before the sync, want none", got)
	}
	f.NoReply(first)
	f.NoReply(second)

	f.Store(id).Complete(math.MaxInt)
	f.Until("the event is published", func() bool { return events() == 1 })
	actortest.Only[*raftpb.SnapshotTaken](f, first)
	actortest.Only[*raftpb.SnapshotTaken](f, second)

	// Later writes do not delay the reply for a snapshot that is durable.
	f.Propose(id, "b")
	f.Until("the command is written", func() bool { return f.Store(id).Waiting() > 0 })
	actortest.Done[*raftpb.SnapshotTaken](f, id, &raftpb.TakeSnapshot{})
}

func TestAReceivedSnapshotIsConfirmedAfterItsSync(t *testing.T) {
	l := newLag(t, 100)
	l.Store(l.late).Set(func(s *actortest.Store) { s.Slow = true })
	l.Network.Heal()
	l.Until("the snapshot is received", func() bool { return l.Status(l.late).SnapshotIndex > 0 })
	expectSnapshotReplyAfterSync(l.Fixture, l.late)
}

func TestASnapshotIsConfirmedAfterTheCompactionOfSkippedCommands(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	id := f.Elect()
	skipped := node.Index(f.Apply(id, "a").Index)
	f.Stop(id)
	f.Configure = func(c *config.Config) { c.Skip, c.SnapshotEntries = []node.Index{skipped}, 1 }
	f.Spawn(id, &actortest.Journal{})
	f.Elect()
	f.Until("a snapshot covers the log", func() bool {
		return f.Status(id).SnapshotIndex == f.Status(id).LastIndex
	})
	f.Store(id).Set(func(s *actortest.Store) { s.Slow = true })
	expectSnapshotReplyAfterSync(f, id)
}

func expectSnapshotReplyAfterSync(f *actortest.Fixture, id node.ID) {
	f.Helper()
	reply := f.Ask(id, &raftpb.TakeSnapshot{})
	f.Settle()
	f.NoReply(reply)
	f.Store(id).Complete(math.MaxInt)
	f.Settle()
	actortest.Only[*raftpb.SnapshotTaken](f, reply)
}
