package driver

import (
	"testing"

	"example.com/raftactor/actor/internal/actortest"
	"example.com/raftactor/node"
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
	for name, isLeaderFirst := range map[string]bool{"leader first": true, "follower first": false} {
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
