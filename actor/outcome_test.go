package raft

import (
	"bytes"
	"testing"
)

// For each way to an UNKNOWN outcome in a session, one retry returns the true outcome.

func TestUnknownByDeadlineIsKnownToARetry(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	others := f.others(leader)
	f.network.cutWay(others[0], leader) // what it hears from the leader it appends
	f.network.isolate(others[1], leader)
	in := f.ask(leader, withTimeout(inSession(session, 1, 1, "late"), 200))
	f.pass(6)
	f.rejected(in, Code_DEADLINE, Outcome_UNKNOWN)
	f.network.heal()
	next := f.elect()
	got := done[*Proposed](f, next, inSession(session, 1, 1, "late"))
	f.pass(2)
	f.agree(1, 2, 3)
	applied := f.machines[next].all()
	if len(applied) != 1 || applied[0].Index != Index(got.Index) {
		t.Errorf("applied %v, and answered %v", texts(applied), got)
	}
}

func withTimeout(m *Propose, ms int64) *Propose {
	m.TimeoutMs = ms
	return m
}

func TestUnknownByStopIsKnownToARetry(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	others := f.others(leader)
	for _, id := range others {
		f.network.cutWay(id, leader)
	}
	in := f.ask(leader, inSession(session, 1, 1, "x"))
	f.settle() // it has reached the others
	f.stop(leader)
	f.rejected(in, Code_STOPPED, Outcome_UNKNOWN)
	next := f.elect()
	got := done[*Proposed](f, next, inSession(session, 1, 1, "x"))
	if applied := f.machines[next].all(); len(applied) != 1 || applied[0].Index != Index(got.Index) {
		t.Errorf("applied %v, and answered %v", texts(applied), got)
	}
}

// The request is in the log of a former leader, at an index that the group's snapshot covers.
func TestUnknownBySnapshotIsKnownToARetry(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	former := f.elect()
	session := f.openSession(former)
	f.network.isolate(former, f.others(former)...)
	in := f.ask(former, withTimeout(inSession(session, 1, 1, "x"), 600_000))
	f.until("a new leader", func() bool { l := f.leader(); return l != 0 && l != former })
	elsewhere := done[*Proposed](f, f.leader(), inSession(session, 1, 1, "x"))
	f.applyMany(f.leader(), 10)
	done[*SnapshotTaken](f, f.leader(), &TakeSnapshot{})
	f.noReply(in)
	f.network.heal()
	f.until("an answer", func() bool { return len(in.all()) > 0 })
	f.rejected(in, Code_OUTCOME_COMPACTED, Outcome_UNKNOWN)
	got := done[*Proposed](f, f.elect(), inSession(session, 1, 1, "x"))
	if got.Index != elsewhere.Index || !bytes.Equal(got.Result, elsewhere.Result) {
		t.Errorf("got %v, want %v", got, elsewhere)
	}
	f.agree(1, 2, 3)
}

// A member without a leader has not begun to transfer the leadership, so the outcome is certain.
func TestATransferThatHasNotBegunWasNotApplied(t *testing.T) {
	f, leader := newGroup(t)
	others := f.others(leader)
	f.stop(others[1])
	f.stop(leader)
	in := f.ask(others[0], &TransferLeadership{Target: uint64(others[0]), TimeoutMs: 100})
	f.pass(6)
	f.rejected(in, Code_DEADLINE, Outcome_NOT_APPLIED)
}
