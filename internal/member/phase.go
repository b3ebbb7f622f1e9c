package member

import (
	"sync/atomic"

	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/contract/registry"
)

// A phase is a stage in the lifecycle of a member. The raft actor, the program, other processes and
// an erasure may all end a member at the same time. Each of them only reports a [change] to
// [Member.advance], which decides what follows.
//
//	           opened             halted
//	starting ─────────> running ─────────> failed
//	                       │                │  ^
//	          erasureBegun │   erasureBegun │  │ erasureFailed
//	                       │                v  │
//	                       └─────────────> erasing
//	                                          │ erased
//	                       dropped            v
//	any phase ───────────────────────────> gone
//
// A member that halts while it is starting goes from there to failed when it is opened.
type phase int32

const (
	// phaseStarting lasts until Start is complete. The process does not use the member yet.
	phaseStarting phase = iota
	phaseRunning
	// phaseFailed: the raft actor has halted. The process still lists the member, answers for it,
	// and can delete it, unless the actor was merely stopped from outside.
	phaseFailed
	// phaseErasing: the member's data is being deleted.
	phaseErasing
	// phaseGone: the member was closed, erased, or replaced by a new one. An erasure that has begun
	// continues.
	phaseGone
)

// A change is an event that may end a phase.
type change int

const (
	// opened: Start is complete.
	opened change = iota
	// halted: the raft actor has failed, or begins to stop.
	halted
	erasureBegun
	erasureFailed
	erased
	// dropped: the program has closed the member, or has opened its group again.
	dropped
)

// after returns the phase that follows p after c, as in the diagram of [phase].
func (p phase) after(c change, hasHalted bool) phase {
	switch {
	case p == phaseGone, c == erased, c == dropped:
		return phaseGone
	case c == opened && !hasHalted:
		return phaseRunning
	case c == opened, c == halted && p == phaseRunning, c == erasureFailed:
		return phaseFailed
	case c == erasureBegun:
		return phaseErasing
	}
	return p
}

// A lifecycle contains the phase of a member, and the results of earlier phases.
type lifecycle struct {
	// current is the phase. Only advance writes it.
	current atomic.Int32
	// halted is closed after last is set. stopped is closed when the raft actor has stopped, which
	// never happens if its state machine hangs.
	halted, stopped chan struct{}
	last            keeper.Halted

	// Guarded by the mutex of the process.

	// isFailed reports whether the registry lists the member as failed.
	isFailed bool
	// erasure is the latest erasure, or nil.
	erasure *erasure
}

func (l *lifecycle) phase() phase { return phase(l.current.Load()) }

func (l *lifecycle) hasHalted() bool { return isClosed(l.halted) }

// IsGone reports whether the member was closed, has left, was deleted or was replaced by reopening
// its group. It is also true while the member's data is being deleted.
func (m *Member) IsGone() bool { return m.phase() >= phaseErasing }

// report is advance for a caller that does not hold the mutex of the process.
func (m *Member) report(c change, failure error) {
	m.shared.mu.Lock()
	defer m.shared.mu.Unlock()
	m.advance(c, failure)
}

// advance changes the phase, and makes the registry and the contexts of the group agree
// with it. failure is the error with which the member has halted or its erasure has failed, or nil.
// The caller holds the mutex of the process.
func (m *Member) advance(c change, failure error) {
	p, next := m.shared, m.phase().after(c, m.hasHalted())
	m.current.Store(int32(next))

	// Update the registry first: a program that sees one of the group's contexts end may read the
	// registry at once.
	if next == phaseGone {
		m.isFailed = false
	} else if !m.isFailed && failure != nil {
		m.recordFailure(failure)
	}
	p.registry.Set(&m.entry, registry.Failed, m.isFailed)
	hasErasureEnded := c == erased || c == erasureFailed
	isAtErasure := m.erasure != nil && !hasErasureEnded && !isClosed(m.erasure.ended)
	p.setListed(m, next == phaseRunning || m.isFailed || isAtErasure)

	if next == phaseGone {
		m.EndPresence()
	}
	// The change halted needs no End here: the raft actor calls End itself, once it has logged the
	// failure.
	switch {
	case c == erased && m.erasure.cause == groupDeleted:
		m.EndAsDeleted()
	case hasErasureEnded:
		m.End(failure)
	}
	if hasErasureEnded {
		close(m.erasure.ended)
	}
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}
