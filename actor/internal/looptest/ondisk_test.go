package looptest_test

import (
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// readerOf returns the name of the actor that reads from the disk.
func readerOf(id node.ID) string { return actorname.MemberName("g", id) + "/reader" }

// newForgetful is a member alone with 20 commands, of whose entries it has the last few in memory, and with a
// subscriber whose place is on the disk: the reader has been asked, and has no turn.
func newForgetful(t *testing.T) (*actortest.Fixture, *actortest.CommandStream) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	forgetful(f, 20)
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, 20)
	f.Held[readerOf(1)] = true
	s := f.Subscribe(1, 1)
	s.Take()
	if len(s.Commands) > 0 {
		t.Fatalf("%d commands have come without the reader", len(s.Commands))
	}
	return f, s
}

func TestEntriesThatAreReleasedBeforeTheyAreReadEndASubscription(t *testing.T) {
	f, s := newForgetful(t)
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	first := f.Status(1).FirstIndex
	if first < 20 {
		t.Fatalf("the log begins at %d still", first)
	}
	clear(f.Held)
	f.Settle()
	s.Take()
	if len(s.Commands) > 0 {
		t.Errorf("%d commands have come of a log that begins at %d", len(s.Commands), first)
	}
	s.ExpectEnd(raftpb.SubscriptionEnded_SNAPSHOT, first)
	again := f.Subscribe(1, first)
	f.Apply(1, "next")
	again.Expect("next")
}

func TestAReadErrorForASubscriberIsFinal(t *testing.T) {
	f, _ := newForgetful(t)
	f.Store(1).Set(func(s *actortest.Store) { s.ReadErr = actortest.ErrTest })
	clear(f.Held)
	f.Settle()
	f.Failure(1, actortest.ErrTest.Error())
}

// newBehind is a group whose leader has to read for a member that is late, and whose reader has no turn.
func newBehind(t *testing.T) (f *actortest.Fixture, leader, late node.ID) {
	f, leader = actortest.NewGroup(t)
	late = f.Others(leader)[0]
	f.Stop(late)
	f.ApplyMany(leader, 50)
	forgetful(f, 45)
	others := f.Others(0)
	for _, id := range others {
		f.Stop(id)
	}
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	for _, id := range others {
		f.Spawn(id, &actortest.Journal{})
	}
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	leader = f.Leader()
	f.Pass(5)
	f.Held[readerOf(leader)] = true
	f.Spawn(late, &actortest.Journal{})
	f.Pass(10)
	if s := f.Status(late); s.LastIndex >= 45 {
		t.Fatalf("the late member has come to %d without the reader", s.LastIndex)
	}
	return f, leader, late
}

func TestEntriesThatAreReleasedBeforeTheyAreReadForAMemberGiveItASnapshot(t *testing.T) {
	f, leader, late := newBehind(t)
	f.Store(leader).Want(50)
	f.Pass(3)
	if s := f.Status(leader); s.FirstIndex <= 50 {
		t.Fatalf("the log begins at %d still", s.FirstIndex)
	}
	clear(f.Held)
	f.Elect()
	f.Apply(f.Leader(), "new")
	f.Pass(5)
	f.Agree(1, 2, 3)
	if got := actortest.Events[*event.SnapshotRestored](f); len(got) != 1 || got[0].Member != late {
		t.Errorf("got %v, want one snapshot for member %d", got, late)
	}
	if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
		t.Errorf("member %d failed: %v", failed[0].Member, failed[0].Err)
	}
}

func TestAReadErrorForAMemberIsFinal(t *testing.T) {
	f, leader, _ := newBehind(t)
	f.Store(leader).Set(func(s *actortest.Store) { s.ReadErr = actortest.ErrTest })
	clear(f.Held)
	f.Settle()
	f.Failure(leader, actortest.ErrTest.Error())
}
