package raftcluster

import (
	"context"
	"math"
	"time"

	"example.com/raftactor/internal/platform/idle"
)

const (
	// tick is the interval of the loops that poll for work.
	tick = 50 * time.Millisecond
	// pollPause is the interval at which poll checks its condition.
	pollPause = 5 * time.Millisecond
	// forever is the longest time that can be added to an instant.
	forever = math.MaxInt64 / 2
)

// An instant is a reading of the monotonic clock. It is above zero.
type instant = time.Duration

// originInstant is added to every instant. It is large enough to keep instants positive even in the
// fake time of tests, which begins in the year 2000.
const originInstant = 100 * 365 * 24 * time.Hour

var origin = time.Now()

// now returns the current instant.
func now() instant { return originInstant + time.Since(origin) }

// wait blocks until d has passed, wake is ready or ctx is done. It reports whether ctx is still
// live.
func wait(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-time.After(d):
		idle.FromContext(ctx).Hold()
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// poll checks a condition repeatedly, and reports whether it became true within the timeout.
func poll(timeout time.Duration, isTrue func() bool) bool {
	for deadline := now() + timeout; !isTrue(); time.Sleep(pollPause) {
		if now() > deadline {
			return false
		}
	}
	return true
}
