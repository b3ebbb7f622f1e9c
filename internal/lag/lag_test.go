package lag

import (
	"testing"
	"testing/synctest"
)

func TestAllTicksCountInAProcessThatKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gauge
		for tick := range 20 {
			if !g.Counts() {
				t.Errorf("tick %d does not count", tick)
			}
			synctest.Wait()
		}
	})
}

func TestSomeTicksCountInAProcessThatNeverKeepsUp(t *testing.T) {
	var g Gauge
	g.isProbing.Store(true)
	counted := 0
	for range 10 * (skipsMax + 1) {
		if g.Counts() {
			counted++
		}
	}
	if counted != 10 {
		t.Errorf("got %d ticks that count, want 10", counted)
	}
}
