package clock

import (
	"context"
	"math"
	"time"

	"example.com/raftactor/internal/platform/idle"
)

const (
	// Tick is the interval of the loops that poll for work.
	Tick = 50 * time.Millisecond
	// PollPause is the interval at which Poll checks its condition.
	PollPause = 5 * time.Millisecond
	// Forever is the longest time that can be added to an instant.
	Forever = math.MaxInt64 / 2
)

// An Instant is a reading of the monotonic clock. It is above zero.
type Instant = time.Duration

// originInstant is added to every instant. It is large enough to keep instants positive even in the
// fake time of tests, which begins in the year 2000.
const originInstant = 100 * 365 * 24 * time.Hour

var origin = time.Now()

// Now returns the current instant.
func Now() Instant { return originInstant + time.Since(origin) }

// Wait blocks until d has passed, wake is ready or ctx is done. It reports whether ctx is still
// live.
func Wait(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-time.After(d):
		idle.FromContext(ctx).Hold()
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Poll checks a condition repeatedly, and reports whether it became true within the timeout.
func Poll(timeout time.Duration, isTrue func() bool) bool {
	for deadline := Now() + timeout; !isTrue(); time.Sleep(PollPause) {
		if Now() > deadline {
			return false
		}
	}
	return true
}
