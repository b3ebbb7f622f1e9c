package looptest_test

import (
	"slices"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// newQuickGroup returns a group whose writes count as quick, although they wait for the test.
func newQuickGroup(t *testing.T) (f *actortest.Fixture, leader node.ID) {
	f = actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.IsDiskQuick = true }
	f.SpawnFounders()
	leader = f.Elect()
	for _, m := range f.Founders {
		f.Store(m.ID).Slow = true
	}
	return f, leader
}

// proposeInTurns proposes each command in a turn of its own.
func proposeInTurns(
	f *actortest.Fixture, id node.ID, commands ...string,
) (asked []*actortest.Inbox) {
	for _, command := range commands {
		asked = append(asked, f.Propose(id, command))
		f.Settle()
	}
	return asked
}

func expectUncommitted(f *actortest.Fixture, leader node.ID, want uint64) {
	f.Helper()
	if s := f.Status(leader); s.LastIndex-s.CommitIndex != want {
		f.Fatalf("got %d uncommitted entries, want %d", s.LastIndex-s.CommitIndex, want)
	}
}

// finishWrites completes the syncs of members, and all their later ones.
func finishWrites(f *actortest.Fixture, ids ...node.ID) {
	for _, id := range ids {
		f.Store(id).Slow = false
		f.Store(id).Complete(100)
	}
	f.Settle()
}

func TestALeaderCollectsCommandsWhileItWrites(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := proposeInTurns(f, leader, "a", "b", "c")
	expectUncommitted(f, leader, 1)
	f.Store(leader).Complete(1)
	f.Settle()
	expectUncommitted(f, leader, 3)
	if got := f.Store(leader).Waiting(); got != 1 {
		t.Errorf("got %d syncs for the collected commands, want 1", got)
	}
	finishWrites(f, 1, 2, 3)
	expectInOrder(f, asked...)
}

func TestEnoughCollectedCommandsDoNotWaitForTheWrite(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := proposeInTurns(f, leader, slices.Repeat([]string{"a"}, batchMin)...)
	expectUncommitted(f, leader, 1)
	asked = append(asked, proposeInTurns(f, leader, "b", "c")...)
	expectUncommitted(f, leader, 1+batchMin)
	finishWrites(f, 1, 2, 3)
	expectInOrder(f, asked...)
}

func TestCollectedCommandsDoNotWaitForTheLeadersDiskAfterACommit(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := proposeInTurns(f, leader, "a", "b")
	finishWrites(f, f.Others(leader)...)
	expectInOrder(f, asked...)
}

func TestACollectedCommandThatTimesOutIsNotApplied(t *testing.T) {
	f, leader := newQuickGroup(t)
	first := proposeInTurns(f, leader, "a")
	late := f.Ask(leader, &raftpb.Propose{Command: []byte("b"), TimeoutMs: 1})
	f.Pass(3)
	f.Rejected(late, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
	finishWrites(f, 1, 2, 3)
	expectInOrder(f, first...)
	f.ExpectCommands(leader, "a")
}

func TestCollectedCommandsFollowATransferInOrder(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := proposeInTurns(f, leader, "a", "b", "c")
	successor := f.Others(leader)[0]
	f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(successor)})
	f.Settle()
	asked = append(asked, proposeInTurns(f, leader, "d")...)
	finishWrites(f, 1, 2, 3)
	expectInOrder(f, asked...)
	if got := f.Leader(); got != successor {
		t.Errorf("got the leader %d, want %d", got, successor)
	}
}
