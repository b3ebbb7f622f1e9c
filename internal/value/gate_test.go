package value

import (
	"slices"
	"testing"
	"testing/synctest"

	"example.com/raftactor/internal/bubbletest"
)

// An actor that keeps commands in flight would otherwise keep the gate closed for ever.
func TestCallersAtAClosedGateKeepTheirOrderAndNeedNoGoroutineEach(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		var g gate
		var got []int
		_, first := g.hold()
		if count := testing.AllocsPerRun(100, func() { g.after(t.Context(), func() {}) }); count > 0 {
			t.Errorf("got %v allocations for each caller, want none", count)
		}
		g.after(t.Context(), func() { got = append(got, 1) })
		g.after(t.Context(), func() { got = append(got, 2) })
		_, second := g.hold()
		g.after(t.Context(), func() { got = append(got, 3) })
		for k, release := range []func(){first, second} {
			release()
			if synctest.Wait(); !slices.Equal(got, []int{1, 2, 3}[:2+k]) || g.isOpen() != (k == 1) {
				t.Errorf("got %v after release %d; the gate is open: %t", got, k+1, g.isOpen())
			}
		}
	})
}
