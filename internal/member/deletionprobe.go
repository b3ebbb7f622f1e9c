package member

import (
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/raftstatus"
)

// probePauseMin and probePauseMax are the pauses of a [deletionProbe].
const probePauseMin, probePauseMax = time.Second, 16 * time.Second

// probeGap is the least time between two probes of a process. It bounds their cost when thousands
// of groups have no leader.
const probeGap = 4 * time.Millisecond

// A deletionProbe detects that a member has missed the deletion of its group. Such a member never
// has a leader again. So while it has none, the probe asks the other processes for a tombstone. It
// is safe for concurrent use.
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

// schedule begins with the shortest pause again.
func (p *deletionProbe) schedule() { p.checkAfter(0) }

// checkAfter multiplies the pause, and schedules a check.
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
	own := p.member.ownStatus()
	if own == nil && p.member.Running().Err() == nil { // the actor has not started yet
		p.checkAfter(2)
	}
	if own.GetLeader() != 0 && !raftstatus.Has(own, raft.Problem_REMOVED) {
		return nil
	}
	return own
}

// awaitTurn waits for the earlier probes of the process, and then returns leaderlessStatus.
func (p *deletionProbe) awaitTurn() *raft.Status {
	turn := p.member.shared.probeTurn
	turn <- struct{}{}
	defer func() { <-turn }()
	own := p.leaderlessStatus()
	if own != nil {
		_ = async.Sleep(p.member.Running(), probeGap)
	}
	return own
}

func (p *deletionProbe) check() {
	m, own := p.member, p.awaitTurn()
	if own == nil {
		return
	}
	groupID := own.GroupId
	if left, ok := m.tombstones.Left(); ok && own.LastIndex == 0 {
		groupID = keeper.PublicGroupID(left.Group)
	}
	if m.FindsTombstone(m.Running(), groupID, own.Members) && m.host.CheckErase() == nil {
		m.endAsDeleted(func(error) {}) // Err has the result
		return
	}
	p.checkAfter(2)
}
