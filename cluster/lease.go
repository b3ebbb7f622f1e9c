package raftcluster

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/platform/idle"
)

// A lease is this process's right to start messages in its shards. Its end is final: a grain that
// has missed a message must not get the next one. All methods are safe for concurrent use.
type lease struct {
	// id is the epoch in which the group has granted the lease.
	id roster.Epoch
	// until is the instant at which the lease expires, or zero once it has ended.
	until atomic.Int64
	// idle is nil outside a simulation. A simulation skips idle time, in which the lease is not
	// renewed, so the lease must not age during that time either.
	idle *idle.Gate
}

// newLease returns a lease that expires at an instant.
func newLease(id roster.Epoch, until clock.Instant) *lease {
	l := &lease{id: id}
	l.until.Store(int64(until))
	return l
}

// leaseTime returns the current instant, without the time that a simulation has skipped.
func leaseTime(gate *idle.Gate) clock.Instant { return clock.Now() - gate.Skipped() }

// isValid reports whether the lease is still valid. It marks an expired lease as ended, so that it
// cannot be extended. A nil lease is invalid.
func (l *lease) isValid() bool { return l.remaining() > 0 }

// remaining returns the time until the lease expires, or zero if it is nil or has ended.
func (l *lease) remaining() time.Duration {
	for l != nil {
		until := l.until.Load()
		if left := clock.Instant(until) - leaseTime(l.idle); left > 0 {
			return left
		}
		if l.until.CompareAndSwap(until, 0) {
			break
		}
	}
	return 0
}

// extend has no effect on a lease that has ended.
func (l *lease) extend(until clock.Instant) {
	if old := l.until.Load(); leaseTime(l.idle) < clock.Instant(old) {
		l.until.CompareAndSwap(old, int64(until))
	}
}

// end ends the lease, which may be nil.
func (l *lease) end() {
	if l != nil {
		l.until.Store(0)
	}
}
