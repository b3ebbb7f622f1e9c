package raftcluster

import "time"

// drainPatience is the time for which a moving shard finishes its requests without new grains.
// After it, one grain may be waiting for another one of the shard.
const drainPatience = 250 * time.Millisecond

// A move is the time in which the grains of a shard finish their work and stop. It decides which
// requests still run in the old place. With the zero value, the shard stays.
type move struct {
	began instant
	// timeout is the DrainTimeout.
	timeout time.Duration
}

func (m move) hasBegun() bool { return m.began != 0 }

func (m move) age() time.Duration { return now() - m.began }

// workTime is the age up to which grains work. The rest of the timeout is for their stop.
func (m move) workTime() time.Duration { return m.timeout - m.timeout/10 }

// admits reports whether the shard takes a new request, whose caller waits for a time.
func (m move) admits(timeout time.Duration, isActive bool) bool {
	switch age := m.age(); {
	case age < drainPatience:
		return false
	case !isActive && age <= m.timeout/2:
		return true
	default: // its timeout might end before the move, so the move cannot cut it short
		return age >= timeout/2 && age+timeout <= m.workTime()
	}
}

// leavesToSuccessor reports whether a request in a mailbox had better run in the new place.
func (m move) leavesToSuccessor(timeout time.Duration) bool {
	return m.hasBegun() && m.age() > m.timeout/2 && m.age()+timeout > m.workTime()
}
