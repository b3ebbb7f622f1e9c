package raftcluster

import "time"

// A move is the time in which the grains of a shard finish their work and stop. It decides which
// requests still run in the old place. With the zero value, the shard stays.
type move struct {
	began instant
	// timeout is the DrainTimeout.
	timeout time.Duration
}

func (m move) hasBegun() bool { return m.began != 0 }

func (m move) age() time.Duration { return now() - m.began }

// usualTime is the age up to which nothing seems to hold the move up.
func (m move) usualTime() time.Duration { return m.timeout / 8 }

// workTime is the age up to which grains work. The rest of the timeout is for their stop.
func (m move) workTime() time.Duration { return m.timeout - m.timeout/10 }

// admits reports whether the shard takes a new request. Each one prolongs the move, so it has to
// have waited for the new owner first.
func (m move) admits(p timing, isActive bool) bool {
	age := m.age()
	p.waited = min(p.waited, age)
	if !isActive && age <= m.timeout/2 { // a moving grain may be waiting for this one
		return p.waited >= min((p.waited+p.left)/4, m.usualTime())
	}
	return p.waited >= p.left && age < m.workTime() && !m.endsWithin(p.left)
}

// leavesToSuccessor reports whether a request in a mailbox had better run in the new place.
func (m move) leavesToSuccessor(p timing) bool {
	return m.hasBegun() && m.age() > m.timeout/2 && m.endsWithin(p.left)
}

func (m move) endsWithin(d time.Duration) bool { return m.age()+d > m.timeout }
