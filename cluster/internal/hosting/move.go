package hosting

import (
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/routing"
)

// A move is the period in which the grains of a shard finish their work and stop. Its methods
// decide which requests still run at the old owner. The zero value means that the shard is not
// moving.
type move struct {
	began clock.Instant
	// timeout is the DrainTimeout.
	timeout time.Duration
}

func (m move) hasBegun() bool { return m.began != 0 }

func (m move) age() time.Duration { return clock.Now() - m.began }

// usualTime is the time that a move may take before it counts as delayed.
func (m move) usualTime() time.Duration { return m.timeout / 8 }

// workTime is the age until which grains may handle messages. The rest of the timeout is reserved
// for their stop.
func (m move) workTime() time.Duration { return m.timeout - m.timeout/10 }

// admits reports whether the moving shard accepts a new request. Each request prolongs the move, so
// it is accepted only if its caller has already waited a while for the new owner. isActive is true
// if the request's grain has an activation.
func (m move) admits(p routing.Timing, isActive bool) bool {
	age := m.age()
	p.Waited = min(p.Waited, age)
	if !isActive && age <= m.timeout/2 { // a draining grain may be calling this grain
		return p.Waited >= min((p.Waited+p.Left)/4, m.usualTime())
	}
	return p.Waited >= p.Left && age < m.workTime() && !m.endsWithin(p.Left)
}

// leavesToSuccessor reports whether a queued request should be rejected, to run at the new owner.
// That is the case late in a move, if the move ends before the caller's timeout.
func (m move) leavesToSuccessor(p routing.Timing) bool {
	return m.hasBegun() && m.age() > m.timeout/2 && m.endsWithin(p.Left)
}

func (m move) endsWithin(d time.Duration) bool { return m.age()+d > m.timeout }
