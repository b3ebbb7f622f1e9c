package retry

import (
	"context"
	"time"
)

// Sleep waits for a duration, or returns the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Backoff returns first, doubled the given number of times, but at most limit.
func Backoff[T ~int | ~int64](first, limit T, doublings int) T {
	pause := first
	for ; doublings > 0 && 0 < pause && pause < limit; doublings-- {
		pause *= 2
	}
	return min(pause, limit)
}

// Attempts is a loop with backoff. Its body runs at once, and again after pauses that double from
// pauseMin up to pauseMax. The loop ends when ctx is done during a pause, so the body runs at least
// once.
func Attempts(ctx context.Context, pauseMin, pauseMax time.Duration) func(yield func() bool) {
	return func(yield func() bool) {
		for n := 0; yield() && Sleep(ctx, Backoff(pauseMin, pauseMax, n)) == nil; {
			n++
		}
	}
}
