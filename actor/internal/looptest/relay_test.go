package looptest_test

import (
	"errors"
	"slices"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// acknowledged returns the highest index that the waiting messages acknowledge, and drops them.
func acknowledged(f *actortest.Fixture) (index node.Index) {
	for _, e := range f.Network.Take() {
		for _, m := range e.Messages {
			if reply, ok := m.(*node.AppendEntriesReply); ok {
				index = max(index, reply.Match)
			}
		}
	}
	return index
}

// The scheduler runs no turn between these syncs, so the store's goroutine has sent the replies.
func TestAFollowerAcknowledgesEachEntryWithItsSync(t *testing.T) {
	f, leader := newQuickGroup(t)
	f.Store(leader).Slow = false
	follower, before := f.Others(leader)[0], node.Index(f.Status(leader).LastIndex)
	proposeInTurns(f, leader, "a", "b")
	expectUncommitted(f, leader, 2)
	for _, want := range []node.Index{before + 1, before + 2} {
		if got := acknowledged(f); got != 0 {
			t.Fatalf("got an acknowledgement of %d before the sync of %d", got, want)
		}
		f.Store(follower).Complete(1)
		if got := acknowledged(f); got != want {
			t.Errorf("got an acknowledgement of %d, want %d", got, want)
		}
	}
}

// The entry after the sync is not durable, so its acknowledgement supersedes none.
func TestAFollowerSendsOneAcknowledgementForTheEntriesOfASync(t *testing.T) {
	f, leader := newQuickGroup(t)
	f.Store(leader).Slow = false
	follower, before := f.Others(leader)[0], node.Index(f.Status(leader).LastIndex)
	proposeInTurns(f, leader, "a", "b", "c")
	f.Store(follower).Complete(2)
	var got []node.Index
	for _, e := range f.Network.Take() {
		for _, m := range e.Messages {
			got = append(got, m.(*node.AppendEntriesReply).Match)
		}
	}
	if want := []node.Index{before + 2}; !slices.Equal(got, want) {
		t.Errorf("got acknowledgements of %v, want %v", got, want)
	}
}

func TestAStoppedFollowerAcknowledgesNothing(t *testing.T) {
	f, leader := newQuickGroup(t)
	follower := f.Others(leader)[0]
	proposeInTurns(f, leader, "a")
	store := f.Store(follower)
	f.Stop(follower)
	store.Complete(1)
	if got := acknowledged(f); got != 0 {
		t.Errorf("got an acknowledgement of %d", got)
	}
}

func TestALeadersSyncCompletesAMajorityInEitherOrder(t *testing.T) {
	orders := map[string]bool{"leader first": true, "follower first": false}
	for name, isLeaderFirst := range orders {
		t.Run(name, func(t *testing.T) {
			f, leader := newQuickGroup(t)
			first, second := f.Others(leader)[0], leader
			if isLeaderFirst {
				first, second = second, first
			}
			asked := proposeInTurns(f, leader, "a")
			finishWrites(f, first)
			expectUncommitted(f, leader, 1)
			finishWrites(f, second)
			expectInOrder(f, asked...)
		})
	}
}

func TestAFailedSyncAcknowledgesNothing(t *testing.T) {
	f, leader := newQuickGroup(t)
	follower := f.Others(leader)[0]
	proposeInTurns(f, leader, "a")
	f.Store(follower).SyncErr = errors.New("by the test")
	f.Store(follower).Complete(1)
	if f.Run(); acknowledged(f) != 0 {
		t.Error("got an acknowledgement")
	}
	_ = f.Failure(follower, "by the test")
}

// The next leader must not count an acknowledgement of its predecessor's entries.
func TestARelayedAcknowledgementKeepsItsTermAndItsReceiver(t *testing.T) {
	f, leader, slow := withASlowDisk(t, false)
	term, successor := node.Term(f.Status(leader).Term), f.Others(leader)[1]
	f.Apply(leader, "b")
	f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(successor)})
	f.Until("another leader", func() bool { return f.Leader() == successor })
	f.Store(slow).Complete(1)
	sent := f.Network.Take()
	if len(sent) == 0 {
		t.Fatal("got no acknowledgement")
	}
	for _, e := range sent {
		if h := e.Messages[0].Head(); e.To != leader || h.Term != term {
			t.Errorf("got %+v for member %d, want term %d for member %d", h, e.To, term, leader)
		}
	}
}

// No request waits for this snapshot, so the snapshot alone asks for the turn.
func TestASnapshotIsAdoptedWithTheSyncOfItsEntries(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.SnapshotEntries = 20 }
	f.SpawnFounders()
	leader := f.Elect()
	slow := f.Others(leader)[0]
	f.Store(slow).Slow = true
	proposeInTurns(f, leader, slices.Repeat([]string{"a"}, 40)...)
	if got := f.Status(slow).SnapshotIndex; got != 0 {
		t.Fatalf("got a snapshot at %d before the sync", got)
	}
	f.Store(slow).Complete(100)
	if f.Run(); f.Status(slow).SnapshotIndex == 0 {
		t.Error("got no snapshot after the sync")
	}
}

func TestALeaderReportsNoLagOfItsOwnAfterItsSync(t *testing.T) {
	f, leader, _ := withASlowDisk(t, true)
	f.Apply(leader, "b")
	f.Store(leader).Complete(100)
	f.Settle()
	for _, m := range f.Status(leader).Members {
		if m.Lag != 0 {
			t.Errorf("got a lag of %d for member %d, whose disk has all entries", m.Lag, m.Id)
		}
	}
}
