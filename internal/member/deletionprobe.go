package member

import (
	"cmp"
	"context"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/retry"
)

// probePauseMin and probePauseMax bound the backoff between the checks of a [deletionProbe].
const probePauseMin, probePauseMax = time.Second, 16 * time.Second

// probeGap is the minimum time between two probes that the members of one process make. It bounds
// their cost when thousands of groups have no leader.
const probeGap = 4 * time.Millisecond

// A deletionProbe detects that a member has missed the deletion of its group. That member would
// never have a leader again. So while the member has no leader, even if it has failed, the probe
// asks the other processes for a tombstone, the record of a deletion. It is safe for concurrent
// use.
type deletionProbe struct {
	member *Member

	mu sync.Mutex
	// Guarded by mu.

	// timer is nil before the start and after the end.
	timer *time.Timer
	pause time.Duration
}

func (p *deletionProbe) start() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause, p.timer = probePauseMin, time.AfterFunc(probePauseMin, p.check)
}

func (p *deletionProbe) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer.Stop()
	p.timer = nil
}

// schedule resets the backoff, and schedules a check.
func (p *deletionProbe) schedule() { p.checkAfter(0) }

// checkAfter multiplies the pause by factor, within its bounds, and schedules a check.
func (p *deletionProbe) checkAfter(factor time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.pause = min(max(factor*p.pause, probePauseMin), probePauseMax)
		p.timer.Reset(p.pause)
	}
}

// leaderlessStatus returns the member's status if it may have missed a deletion, or nil.
func (p *deletionProbe) leaderlessStatus() *raft.Status {
	own := p.member.currentStatus()
	if own == nil && p.member.Running().Err() == nil { // the actor has not started yet
		p.checkAfter(2)
	}
	if !mayBeDeleted(own) || p.member.system.IsStopped() {
		return nil
	}
	return own
}

// mayBeDeleted reports whether a member, whose status may be nil, may have missed a deletion.
func mayBeDeleted(own *raft.Status) bool {
	return own != nil && (own.Leader == 0 || raftstatus.Has(own, raft.Problem_REMOVED))
}

// awaitTurn waits for the earlier probes of the process, and then returns leaderlessStatus.
func (p *deletionProbe) awaitTurn() *raft.Status {
	turn := p.member.shared.probeTurn
	turn <- struct{}{}
	defer func() { <-turn }()
	own := p.leaderlessStatus()
	if own != nil {
		_ = retry.Sleep(p.member.Present(), probeGap)
	}
	return own
}

func (p *deletionProbe) check() {
	p.member.IdleGate().Hold()
	m, own := p.member, p.awaitTurn()
	if own == nil {
		return
	}
	if m.findsTombstone(m.Present(), own) && m.resources.CheckErase() == nil {
		m.doubtsDeletion.Store(true)
		e := m.erase(groupDeleted)
		if <-e.ended; e.err == nil {
			return
		}
	}
	p.checkAfter(2)
}

// findsTombstone reports whether another process has deleted this member's group. own is the
// member's status.
func (m *Member) findsTombstone(ctx context.Context, own *raft.Status) bool {
	if asked := m.admission.asked.Load(); asked != nil && own.GroupId == 0 {
		return m.FindsTombstone(ctx, asked.GroupId, asked.Members)
	}
	// Until the member knows its group id, its log may come from an earlier group from which this one
	// was recovered, and that earlier group may have been deleted.
	groupID := cmp.Or(own.GroupId, m.choice.sourceID())
	if former, isEmptied := m.resources.Repair.Former(m.Name()); isEmptied && groupID == 0 {
		return m.findsFormerTombstone(ctx, former)
	}
	if left, ok := m.tombstones.Left(); ok && own.LastIndex == 0 {
		groupID = raftstatus.PublicGroupID(left.Group)
	}
	return m.FindsTombstone(ctx, groupID, own.Members)
}
