package lag

import (
	"testing"
	"testing/synctest"
)

func TestAllTicksCountInAProcessThatKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gauge
		for tick := range 20 {
			if !g.Counts(1) {
				t.Errorf("tick %d does not count", tick)
			}
			synctest.Wait()
		}
	})
}

func TestSomeTicksCountInAProcessThatNeverKeepsUp(t *testing.T) {
	for members, oneIn := range map[int]int{1: 6, 199: 6, 1000: 11, 10_000: 56} {
		var g Gauge
		g.isProbing.Store(true)
		counted := 0
		for range 10 * oneIn {
			if g.Counts(members) {
				counted++
			}
		}
		if counted != 10 {
			t.Errorf("%d members: got %d ticks that count, want 10", members, counted)
		}
	}
}
