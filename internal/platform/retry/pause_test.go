package retry

import (
	"context"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestAttemptsBackOffUntilTheContextEnds(t *testing.T) {
	for timeout, want := range map[time.Duration]string{
		0:                "[0s] 0s",
		20 * time.Second: "[0s 1s 3s 7s 12s 17s] 20s",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			start, times := time.Now(), []time.Duration{}
			for range Attempts(ctx, time.Second, 5*time.Second) {
				times = append(times, time.Since(start))
			}
			if got := fmt.Sprint(times, time.Since(start)); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	for doublings, want := range map[int]int{-1: 3, 0: 3, 1: 6, 2: 12, 3: 20, math.MaxInt: 20} {
		if got := Backoff(3, 20, doublings); got != want {
			t.Errorf("%d doublings: got %d, want %d", doublings, got, want)
		}
	}
}
