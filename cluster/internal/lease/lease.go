package lease

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/platform/idle"
)

// A Lease is this process's right to start messages in its shards. Its end is final: a grain that
// has missed a message must not get the next one. All methods are safe for concurrent use.
type Lease struct {
	// ID is the epoch in which the group has granted the lease.
	ID roster.Epoch
	// until is the instant at which the lease expires, or zero once it has ended.
	until atomic.Int64
	// idle is nil outside a simulation. A simulation skips idle time, in which the lease is not
	// renewed, so the lease must not age during that time either.
	idle *idle.Gate
}

// New returns a lease that expires at an instant.
func New(id roster.Epoch, until clock.Instant) *Lease {
	l := &Lease{ID: id}
	l.until.Store(int64(until))
	return l
}

// leaseTime returns the current instant, without the time that a simulation has skipped.
func leaseTime(gate *idle.Gate) clock.Instant { return clock.Now() - gate.Skipped() }

// IsValid reports whether the lease is still valid. It marks an expired lease as ended, so that it
// cannot be extended. A nil lease is invalid.
func (l *Lease) IsValid() bool { return l.Remaining() > 0 }

// Remaining returns the time until the lease expires, or zero if it is nil or has ended.
func (l *Lease) Remaining() time.Duration {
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
func (l *Lease) extend(until clock.Instant) {
	if old := l.until.Load(); leaseTime(l.idle) < clock.Instant(old) {
		l.until.CompareAndSwap(old, int64(until))
	}
}

// End ends the lease, which may be nil.
func (l *Lease) End() {
	if l != nil {
		l.until.Store(0)
	}
}
