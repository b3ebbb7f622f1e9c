package catchup

import (
	"math"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Tracker finds out when the machine has reached the leader's commit index, after the start, after
// each longer time without a leader, and after the member has lacked committed entries for seconds.
// Only a read index shows that: a heartbeat may come from a leader that has been replaced.
type Tracker struct {
	*core.Member
	// target is the index to reach, or zero while that is unknown. Any goroutine reads it.
	target atomic.Uint64
	// wasDone: isDone has been set since the start.
	isDone, wasDone bool
	// lacksRoomIn is the term of a leader whose entries the member has no room for, or zero. They
	// may be uncommitted, but no later command can pass them. Any goroutine reads it.
	lacksRoomIn atomic.Uint64
	// askAt is the time of the next request for a read index, in ticks.
	askAt int64
	// isAsking: the node has a request, which it repeats until it succeeds or fails.
	isAsking bool
	// leaderCommit is the highest commit index that a leader has named, and missing times the
	// entries up to there that the member lacks, for example because its disk is full.
	leaderCommit node.Index
	missing      core.Backlog
	// group is the id of the member's group. A namesake's indices mean nothing.
	group node.GroupID
}

// New returns the tracker of a member that has not caught up.
func New(m *core.Member) *Tracker { return &Tracker{Member: m} }

// IsDone reports whether the member is caught up now.
func (c *Tracker) IsDone() bool { return c.isDone }

// WasDone reports whether the member has caught up at least once since its start.
func (c *Tracker) WasDone() bool { return c.wasDone }

// Target returns the index that the state machine has to reach, or zero while that is unknown.
func (c *Tracker) Target() node.Index { return node.Index(c.target.Load()) }

// LeaderCommit returns the highest commit index that a leader has reported to this member.
func (c *Tracker) LeaderCommit() node.Index { return c.leaderCommit }

// SetLacksRoom records that the disk has no room for the entries from the leader of a term. Zero
// means that the disk has room again.
func (c *Tracker) SetLacksRoom(term node.Term) { c.lacksRoomIn.Store(uint64(term)) }

// Restart marks the member as behind, so that it requests a new read index.
func (c *Tracker) Restart() {
	c.target.Store(0)
	c.isDone = false
}

// NeedsTicks reports whether only a tick shows that the member has to ask again, or has caught up.
func (c *Tracker) NeedsTicks() bool {
	return !c.isDone && !c.isAsking && c.Node.Configuration().Group != 0
}

// NeedsReadIndex reports whether the member has to ask for a read index now.
func (c *Tracker) NeedsReadIndex() bool {
	if c.target.Load() != 0 || c.isAsking || c.Clock < c.askAt || c.Node.Leader() == node.None ||
		c.Node.Status().Group == 0 {
		return false
	}
	c.isAsking, c.askAt = true, c.Clock+c.Ticks(c.Config.HeartbeatInterval)
	return true
}

// TicksUntilDue returns the time after which the member has to look at its missing entries again.
func (c *Tracker) TicksUntilDue() int64 {
	if c.missing.IsEmpty() || !c.isDone {
		return math.MaxInt64
	}
	return c.ElectionTicks()
}

func (c *Tracker) OnReadIndex(index node.Index) {
	c.leaderCommit = max(c.leaderCommit, index)
	if c.isAsking = false; !c.isDone {
		c.target.CompareAndSwap(0, uint64(index))
	}
}

func (c *Tracker) OnReadFailed() { c.isAsking = false }

// OnMessage records the leader's commit index, also from entries that the member cannot store.
func (c *Tracker) OnMessage(message node.Message) {
	var commit node.Index
	switch m := message.(type) {
	case *node.AppendEntries:
		commit = m.Commit
	case *node.Heartbeat: // it overtakes the entries that wait on the link
		commit = m.Commit + m.Lag
	}
	h := message.Head()
	if commit > c.leaderCommit && h.From == c.Node.Leader() && h.Term == c.Node.Term() &&
		h.Group == c.group {
		c.leaderCommit = commit
	}
}

// Update notifies the keeper when the machine has reached the target, and begins again if the
// member has fallen behind.
func (c *Tracker) Update(s *node.Status, applied node.Index) {
	c.group = s.Group
	if s.ContradictedBy != node.None { // no read index arrives until that ends
		c.Restart()
	}
	c.missing.Update(s.Commit, c.leaderCommit, c.Clock)
	if c.Config.IsTooLate(time.Duration(c.missing.Delay(c.Clock)) * c.Config.TickInterval) {
		if c.isDone {
			c.Restart()
		} else if c.target.Load() != 0 { // an earlier target would end the problem too soon
			c.target.Store(uint64(c.leaderCommit))
		}
		return
	}
	if target := c.target.Load(); !c.isDone && target != 0 && uint64(applied) >= target {
		c.isDone, c.wasDone = true, true
		c.NotifyKeeper(keeper.CaughtUp{})
	}
}

// ProblemsOf returns the problem of a member that has a leader, and has not caught up. It is safe
// for concurrent use.
func (c *Tracker) ProblemsOf(s *raftpb.Status) []*raftpb.Problem {
	incoming := raftstatus.TransferTo(s, s.Id)
	switch target := c.target.Load(); {
	case s.Leader == 0, raftstatus.AwaitsVoter(s): // the status has a more precise problem
	case incoming != nil:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, 0,
			"catching up: this member has %s", raftstatus.DescribeTransfer(incoming))}
	case c.lacksRoomIn.Load() == s.Term:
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

// leaderWaitTimeouts is the time after its start, in election timeouts, for which a member waits
// for a leader if its log may have more committed entries than it knows of.
const leaderWaitTimeouts = 3

// HasJustStarted reports whether the member has run for less than leaderWaitTimeouts.
func (c *Tracker) HasJustStarted() bool { return c.Clock < leaderWaitTimeouts*c.ElectionTicks() }
