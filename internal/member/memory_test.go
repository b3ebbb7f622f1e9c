package member

import (
	"testing"

	"example.com/raftactor/internal/platform/heap"
)

func TestAHeapAtTheEdgeOfItsLimitIsLoggedOnce(t *testing.T) {
	var w memoryWatch
	for k, step := range []struct {
		liveMiB, limitMiB int64
		isLogged, hasNote bool
	}{
		{75, 100, false, false},
		{85, 100, true, true},
		{75, 100, false, true},
		{85, 100, false, true},
		{85, 90, true, true}, // resized
		{85, 200, false, false},
	} {
		usage := heap.Usage{
			LiveBytes: step.liveMiB << 20, LimitBytes: step.limitMiB << 20, Source: heap.Runtime,
		}
		got := step
		got.isLogged = w.record(usage)
		if got.hasNote = w.note.Load() != nil; got != step {
			t.Errorf("step %d: got %+v, want %+v", k, got, step)
		}
	}
}
