package raft

import (
	"slices"
	"testing"
)

// newQuickGroup returns a group whose writes count as quick, although they wait for the test.
func newQuickGroup(t *testing.T) (f *fixture, leader ID) {
	f = newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.isDiskQuick = true }
	f.spawnFounders()
	leader = f.elect()
	for _, m := range f.founders {
		f.store(m.ID).slow = true
	}
	return f, leader
}

// proposeInTurns proposes each command in a turn of its own.
func (f *fixture) proposeInTurns(id ID, commands ...string) (asked []*inbox) {
	for _, command := range commands {
		asked = append(asked, f.propose(id, command))
		f.settle()
	}
	return asked
}

func (f *fixture) expectUncommitted(leader ID, want uint64) {
	f.Helper()
	if s := f.status(leader); s.LastIndex-s.CommitIndex != want {
		f.Fatalf("got %d uncommitted entries, want %d", s.LastIndex-s.CommitIndex, want)
	}
}

// finishWrites completes the syncs of members, and all their later ones.
func (f *fixture) finishWrites(ids ...ID) {
	for _, id := range ids {
		f.store(id).slow = false
		f.store(id).complete(100)
	}
	f.settle()
}

func TestALeaderCollectsCommandsWhileItWrites(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := f.proposeInTurns(leader, "a", "b", "c")
	f.expectUncommitted(leader, 1)
	f.store(leader).complete(1)
	f.settle()
	f.expectUncommitted(leader, 3)
	if got := f.store(leader).waiting(); got != 1 {
		t.Errorf("got %d syncs for the collected commands, want 1", got)
	}
	f.finishWrites(1, 2, 3)
	f.expectInOrder(asked...)
}

func TestEnoughCollectedCommandsDoNotWaitForTheWrite(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := f.proposeInTurns(leader, slices.Repeat([]string{"a"}, collectedMax)...)
	f.expectUncommitted(leader, 1)
	asked = append(asked, f.proposeInTurns(leader, "b", "c")...)
	f.expectUncommitted(leader, 1+collectedMax)
	f.finishWrites(1, 2, 3)
	f.expectInOrder(asked...)
}

func TestCollectedCommandsDoNotWaitForTheLeadersDiskAfterACommit(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := f.proposeInTurns(leader, "a", "b")
	f.finishWrites(f.others(leader)...)
	f.expectInOrder(asked...)
}

func TestACollectedCommandThatTimesOutIsNotApplied(t *testing.T) {
	f, leader := newQuickGroup(t)
	first := f.proposeInTurns(leader, "a")
	late := f.ask(leader, &Propose{Command: []byte("b"), TimeoutMs: 1})
	f.pass(3)
	f.rejected(late, Code_DEADLINE, Outcome_NOT_APPLIED)
	f.finishWrites(1, 2, 3)
	f.expectInOrder(first...)
	f.expectCommands(leader, "a")
}

func TestCollectedCommandsFollowATransferInOrder(t *testing.T) {
	f, leader := newQuickGroup(t)
	asked := f.proposeInTurns(leader, "a", "b", "c")
	successor := f.others(leader)[0]
	f.ask(leader, &TransferLeadership{Target: uint64(successor)})
	f.settle()
	asked = append(asked, f.proposeInTurns(leader, "d")...)
	f.finishWrites(1, 2, 3)
	f.expectInOrder(asked...)
	if got := f.leader(); got != successor {
		t.Errorf("got the leader %d, want %d", got, successor)
	}
}
