package catchup

import (
	"cmp"
	"math"
	"sync/atomic"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Tracker detects when the state machine has caught up with the leader's commit index. A member
// has to catch up after it starts, after a long time without a leader, and after it has lacked
// committed entries for several seconds. The tracker takes its target from a read index, because a
// heartbeat may come from a deposed leader.
type Tracker struct {
	*core.Member
	// target is the index that the state machine has to reach, or zero while the index is unknown.
	// Any goroutine may read it.
	target atomic.Uint64
	// isDone is true while the member is caught up.
	isDone bool
	// wasDone is true if the member has caught up at least once since its start.
	wasDone bool
	// diskFullTerm is the leader's term if this member's disk has no space for the leader's
	// entries, and otherwise zero. The member can apply no later command without these entries, so
	// its status shows it as behind even before they are committed. Any goroutine may read the
	// field.
	diskFullTerm atomic.Uint64
	// askAt is the earliest tick for the next read index request.
	askAt int64
	// isAsking is true while a read index request is in flight. The node retries the request until
	// it succeeds or fails.
	isAsking bool
	// leaderCommit is the highest commit index that a leader has reported.
	leaderCommit node.Index
	// firstCommit is the first value of leaderCommit above zero.
	firstCommit node.Index
	// missing measures how long the member's commit index has lagged behind leaderCommit, for
	// example because the disk is full.
	missing core.Backlog
	// group is the ID of the member's group. OnMessage uses it to ignore commit indices from a
	// different group with the same name.
	group node.GroupID
}

// New returns the tracker of a member that has not caught up.
func New(m *core.Member) *Tracker { return &Tracker{Member: m} }

// IsDone reports whether the member is caught up now.
func (t *Tracker) IsDone() bool { return t.isDone }

// WasDone reports whether the member has caught up at least once since its start.
func (t *Tracker) WasDone() bool { return t.wasDone }

// Target returns the index that the state machine has to reach, or zero while that is unknown.
func (t *Tracker) Target() node.Index { return node.Index(t.target.Load()) }

// LeaderCommit returns the highest commit index that a leader has reported to this member.
func (t *Tracker) LeaderCommit() node.Index { return t.leaderCommit }

// FirstCommit returns the first commit index that a leader has reported since the member's start,
// or zero.
func (t *Tracker) FirstCommit() node.Index { return t.firstCommit }

func (t *Tracker) setLeaderCommit(index node.Index) {
	t.leaderCommit = max(t.leaderCommit, index)
	t.firstCommit = cmp.Or(t.firstCommit, index)
}

// SetDiskFull records that the disk has no space for the entries from the leader of term. Zero
// means that the disk has space again.
func (t *Tracker) SetDiskFull(term node.Term) { t.diskFullTerm.Store(uint64(term)) }

// Restart marks the member as behind, so that it requests a new read index.
func (t *Tracker) Restart() {
	t.target.Store(0)
	t.isDone = false
}

// NeedsTicks reports whether the raft actor has to wake at each tick, to check whether the member
// has caught up. That is unnecessary during a read index request, because the reply wakes the
// actor.
func (t *Tracker) NeedsTicks() bool {
	return !t.isDone && !t.isAsking && t.Node.Configuration().Group != 0
}

// BeginReadIndex reports whether the member has to request a read index now. If it returns true,
// the tracker counts the request as in flight until OnReadIndex or OnReadFailed is called.
func (t *Tracker) BeginReadIndex() bool {
	if t.target.Load() != 0 || t.isAsking || t.Clock < t.askAt || t.Node.Leader() == node.None ||
		t.Node.Status().Group == 0 {
		return false
	}
	t.isAsking, t.askAt = true, t.Clock+t.Ticks(t.Config.HeartbeatInterval)
	return true
}

// TicksUntilDue returns the number of ticks after which Update has to check again whether the
// member has lacked committed entries for too long.
func (t *Tracker) TicksUntilDue() int64 {
	if t.missing.IsEmpty() || !t.isDone {
		return math.MaxInt64
	}
	return t.ElectionTicks()
}

// OnReadIndex records a read index that the leader has confirmed. The index becomes the target if
// the member is behind and has no target yet.
func (t *Tracker) OnReadIndex(index node.Index) {
	t.setLeaderCommit(index)
	if t.isAsking = false; !t.isDone {
		t.target.CompareAndSwap(0, uint64(index))
	}
}

// OnReadFailed records that the read index request has failed, so that it can be retried.
func (t *Tracker) OnReadFailed() { t.isAsking = false }

// OnMessage records the commit index in a message from the leader, even if the member cannot store
// the message's entries.
func (t *Tracker) OnMessage(message node.Message) {
	var commit node.Index
	switch m := message.(type) {
	case *node.AppendEntries:
		commit = m.Commit
	case *node.Heartbeat: // heartbeats overtake queued entries, so they reveal a lag sooner
		commit = m.Commit + m.Lag
	}
	h := message.Head()
	if commit > t.leaderCommit && h.From == t.Node.Leader() && h.Term == t.Node.Term() &&
		h.Group == t.group {
		t.setLeaderCommit(commit)
	}
}

// Update marks the member as caught up, and sends [keeper.CaughtUp], when applied has reached the
// target. It marks the member as behind again if committed entries have been missing for too long.
func (t *Tracker) Update(s *node.Status, applied node.Index) {
	t.group = s.Group
	if s.ContradictedBy != node.None {
		// The leader's log lacks entries that this member has committed. All read index requests
		// fail until the conflict ends.
		t.Restart()
	}
	t.missing.Update(s.Commit, t.leaderCommit, t.Clock)
	if t.Config.IsTooLate(time.Duration(t.missing.Delay(t.Clock)) * t.Config.TickInterval) {
		if t.isDone {
			t.Restart()
		} else if t.target.Load() != 0 {
			// Raise the target, or the member would count as caught up while it is still far
			// behind.
			t.target.Store(uint64(t.leaderCommit))
		}
		return
	}
	if target := t.target.Load(); !t.isDone && target != 0 && uint64(applied) >= target {
		t.isDone, t.wasDone = true, true
		t.NotifyKeeper(keeper.CaughtUp{})
	}
}

// ProblemsOf returns the CATCHING_UP problem if the member has a leader, but has not caught up. It
// is safe for concurrent use.
func (t *Tracker) ProblemsOf(s *raftpb.Status) []*raftpb.Problem {
	incoming := raftstatus.TransferTo(s, s.Id)
	switch target := t.target.Load(); {
	case s.Leader == 0, raftstatus.AwaitsVoter(s): // the status lists a more precise problem
	case incoming != nil:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, 0,
			"catching up: this member has %s", raftstatus.DescribeTransfer(incoming))}
	case t.diskFullTerm.Load() == s.Term:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, 0,
			"catching up: the disk has no space for the leader's latest entries")}
	case target == 0:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, 0,
			"catching up: the leader has not confirmed its commit index yet")}
	case s.AppliedIndex < target:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, 0,
			"catching up: %d of %d entries are applied", s.AppliedIndex, target)}
	}
	return nil
}

// leaderWaitTimeouts is the number of election timeouts for which a newly started member waits for
// a leader. Without a leader, the member may not know how much of its log is committed.
const leaderWaitTimeouts = 3

// HasJustStarted reports whether the member started less than leaderWaitTimeouts election timeouts
// ago.
func (t *Tracker) HasJustStarted() bool { return t.Clock < leaderWaitTimeouts*t.ElectionTicks() }
