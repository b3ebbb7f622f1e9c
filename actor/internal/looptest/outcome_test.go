package looptest_test

import (
	"bytes"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// For each way to an UNKNOWN outcome in a session, one retry returns the true outcome.

func TestUnknownByDeadlineIsKnownToARetry(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	others := f.Others(leader)
	f.Network.CutWay(others[0], leader) // what it hears from the leader it appends
	f.Network.Isolate(others[1], leader)
	in := f.Ask(leader, withTimeout(actortest.InSession(session, 1, 1, "late"), 200))
	f.Pass(6)
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	f.Network.Heal()
	next := f.Elect()
	got := actortest.Done[*raftpb.Proposed](f, next, actortest.InSession(session, 1, 1, "late"))
	f.Pass(2)
	f.Agree(1, 2, 3)
	applied := f.Machines[next].All()
	if len(applied) != 1 || applied[0].Index != node.Index(got.Index) {
		t.Errorf("applied %v, and answered %v", actortest.Texts(applied), got)
	}
}

func withTimeout(m *raftpb.Propose, ms int64) *raftpb.Propose {
	m.TimeoutMs = ms
	return m
}

func TestUnknownByStopIsKnownToARetry(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	others := f.Others(leader)
	for _, id := range others {
		f.Network.CutWay(id, leader)
	}
	in := f.Ask(leader, actortest.InSession(session, 1, 1, "x"))
	f.Settle() // it has reached the others
	f.Stop(leader)
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	next := f.Elect()
	got := actortest.Done[*raftpb.Proposed](f, next, actortest.InSession(session, 1, 1, "x"))
	if applied := f.Machines[next].All(); len(applied) != 1 ||
		applied[0].Index != node.Index(got.Index) {
		t.Errorf("applied %v, and answered %v", actortest.Texts(applied), got)
	}
}

// The request is in the log of a former leader, at an index that the group's snapshot covers.
func TestUnknownBySnapshotIsKnownToARetry(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	former := f.Elect()
	session := f.OpenSession(former)
	f.Network.Isolate(former, f.Others(former)...)
	in := f.Ask(former, withTimeout(actortest.InSession(session, 1, 1, "x"), 600_000))
	f.Until("a new leader", func() bool { l := f.Leader(); return l != 0 && l != former })
	elsewhere := actortest.Done[*raftpb.Proposed](f, f.Leader(),
		actortest.InSession(session, 1, 1, "x"))
	f.ApplyMany(f.Leader(), 10)
	actortest.Done[*raftpb.SnapshotTaken](f, f.Leader(), &raftpb.TakeSnapshot{})
	f.NoReply(in)
	f.Network.Heal()
	f.Until("an answer", func() bool { return len(in.All()) > 0 })
	f.Rejected(in, raftpb.Code_OUTCOME_COMPACTED, raftpb.Outcome_UNKNOWN)
	got := actortest.Done[*raftpb.Proposed](f, f.Elect(), actortest.InSession(session, 1, 1, "x"))
	if got.Index != elsewhere.Index || !bytes.Equal(got.Result, elsewhere.Result) {
		t.Errorf("got %v, want %v", got, elsewhere)
	}
	f.Agree(1, 2, 3)
}

// A member without a leader has not begun to transfer the leadership, so the outcome is certain.
func TestATransferThatHasNotBegunWasNotApplied(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	others := f.Others(leader)
	f.Stop(others[1])
	f.Stop(leader)
	in := f.Ask(others[0], &raftpb.TransferLeadership{Target: uint64(others[0]), TimeoutMs: 100})
	f.Pass(6)
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
}
