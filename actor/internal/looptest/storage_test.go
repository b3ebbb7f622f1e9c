package looptest_test

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestEntriesThatTheStorageWantsReleasedAreReleased(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b", "c", "d")
	f.Store(leader).Want(3)
	f.Settle()
	if s := f.Status(leader); s.FirstIndex != 4 || s.SnapshotIndex < 4 {
		t.Errorf("the log begins at %d behind a snapshot at %d, want it to begin at 4", s.FirstIndex, s.SnapshotIndex)
	}
	follower := f.Others(leader)[0]
	if s := f.Status(follower); s.FirstIndex != 1 {
		t.Errorf("the log of a member whose storage wants nothing begins at %d", s.FirstIndex)
	}
	f.Apply(leader, "e")
	f.Agree(1, 2, 3)
}

// A storage may want something while the raft actor has no turn, any number of times.
func TestOneWordOfAReleaseWaitsAtMost(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b", "c", "d")
	words := 0
	f.Scheduler.Trace = func(_ *actor.PID, message any) {
		if batch, ok := actor.UnwrapEnvelopeMessage(message).(*mailbox.Batch); ok {
			for _, m := range batch.Control {
				if fmt.Sprintf("%T", m) == "snapshots.compactionNeeded" {
					words++
				}
			}
		}
	}
	f.Hold(leader, "")
	for _, through := range []node.Index{1, 2, 2, 3, 4} {
		f.Store(leader).Want(through)
	}
	clear(f.Held)
	f.Settle()
	if s := f.Status(leader); s.FirstIndex != 5 || words != 1 {
		t.Errorf("the log begins at %d after %d words, want it to begin at 5 after one", s.FirstIndex, words)
	}
	f.Store(leader).Want(4)
	f.Settle()
	if words != 2 {
		t.Errorf("%d words, want one more", words)
	}
}

func TestASnapshotThatComesTooLateIsGivenBack(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b")
	follower := f.Others(leader)[0]
	actortest.Done[*raftpb.SnapshotTaken](f, follower, &raftpb.TakeSnapshot{})
	store := f.Store(follower)
	if len(store.Committed) != 1 {
		t.Fatalf("%d snapshots, want the one of the log", len(store.Committed))
	}
	saved := len(actortest.Events[*event.SnapshotSaved](f))
	meta := store.Storage.NodeLog.Snapshot()
	for name, message := range map[string]func(handle any) any{
		"own": func(handle any) any {
			return &apply.SnapshotEnded{Meta: node.SnapshotMeta{Index: 1, Term: 1, Handle: handle}}
		},
		"own, again": func(handle any) any {
			return &apply.SnapshotEnded{Meta: node.SnapshotMeta{Index: meta.Index, Term: meta.Term, Handle: handle}}
		},
		"of a leader": func(handle any) any {
			head := node.Header{
				From: leader, To: follower, Term: node.Term(f.Status(leader).Term),
				FromIncarnation: node.Incarnation(1000 + leader), ToIncarnation: node.Incarnation(1000 + follower),
			}
			return &transfer.Received{
				Transfer: &transfer.Transfer{Peer: leader}, Handle: handle, Snapshot: &node.InstallSnapshot{Header: head, Meta: meta},
			}
		},
	} {
		late := store.Stored(t)
		f.System.Root.Send(f.PIDs[follower], message(late))
		f.Settle()
		if store.Committed[late] || !store.Committed[meta.Handle] || len(store.Committed) != 1 {
			t.Errorf("%s: %d snapshots are kept, want only that of the log", name,
				len(store.Committed))
		}
	}
	if n := len(actortest.Events[*event.SnapshotSaved](f)); n != saved {
		t.Errorf("%d snapshots are said to be saved that are not kept", n-saved)
	}
	f.Apply(leader, "c")
	f.Agree(1, 2, 3)
}

// A snapshot of the machine is written while a newer one of the leader's is installed.
func TestAnOwnSnapshotThatIsOvertakenIsGivenBack(t *testing.T) {
	l := newLag(t, 100)
	written := false
	l.Machines[l.late].OnWrite = func() error { written = true; return nil }
	l.Held[actorname.MemberName("g", l.late)+"/applier/"] = true // the snapshotter has no turn
	in := l.Ask(l.late, &raftpb.TakeSnapshot{})
	l.Network.Heal()
	l.Until("the leader's snapshot is restored", func() bool {
		return len(actortest.Events[*event.SnapshotRestored](l.Fixture)) > 0
	})
	actortest.Only[*raftpb.SnapshotTaken](l.Fixture, in) // the leader's snapshot covers the request
	if written {
		t.Fatal("the snapshot is written already")
	}
	clear(l.Held)
	l.Settle()
	if !written {
		t.Fatal("the snapshot was never written")
	}
	actortest.Only[*raftpb.SnapshotTaken](l.Fixture, in)
	l.caughtUp()
	store := l.Store(l.late)
	if n := len(store.Committed); n != 1 {
		t.Errorf("%d snapshots are kept, want the one of the log", n)
	}
}

// A machine is busy while the leader's snapshot is installed, and then a newer one: the file of the first is gone when
// it gets there.
func TestASnapshotThatIsReplacedBeforeItIsRestoredIsPassedOver(t *testing.T) {
	l := newLag(t, 100)
	store := l.Store(l.late)
	store.Replaces = true
	l.Hold(l.late, "/applier")
	installed := func() node.Index { return store.Storage.NodeLog.Snapshot().Index }
	l.Network.Heal()
	l.Until("the snapshot is installed", func() bool { return installed() > 0 })
	l.Pass(5) // and what follows it is handed over
	first := installed()
	query := l.Ask(l.late, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	l.Network.Isolate(l.late, 1, 2, 3)
	l.Pass(30)
	leader := l.Fixture.Leader()
	l.Apply(leader, "more", "and more")
	for _, id := range l.Others(l.late) {
		actortest.Done[*raftpb.SnapshotTaken](l.Fixture, id, &raftpb.TakeSnapshot{})
	}
	l.Network.Heal()
	l.Until("the next one is installed", func() bool { return installed() > first })
	l.NoReply(query)
	clear(l.Held)
	l.Settle()
	restored := actortest.Events[*event.SnapshotRestored](l.Fixture)
	if len(restored) != 1 || restored[0].Index != installed() {
		t.Errorf("got %v, want the newest restored, and no other", restored)
	}
	if a := actortest.Only[*raftpb.Answer](l.Fixture, query); node.Index(a.Index) < first {
		t.Errorf("a query was answered as of %d, from a machine that was to restore %d", a.Index, first)
	}
	l.caughtUp()
}

// The storage may call back late, when the member has restarted under the same name. The new member
// must not count the old one's writes as its own.
func TestASyncOfAnEarlierLifeCompletesNoneOfThisOne(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Slow = true
	f.Propose(1, "a")
	f.Settle()
	earlier := f.Store(1).Storage.Waiting[0].Done
	f.Stop(1)
	f.Store(1).Storage.Waiting = nil
	f.Spawn(1, &actortest.Journal{})
	f.Until("it votes for itself", func() bool { return f.Store(1).Waiting() > 0 })
	earlier(f.Store(1).Storage.Waiting[0].Seq, nil)
	f.Settle()
	if s := f.Status(1); s.Role == raftpb.Status_LEADER {
		t.Errorf("member 1 leads term %d, and its vote is not durable", s.Term)
	}
	f.Store(1).Complete(1000)
	f.Until("it leads", func() bool { return f.Leader() == 1 })
}
