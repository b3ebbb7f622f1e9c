package heap

import (
	"math"
	"testing"
)

func TestAQueueFollowsTheContainer(t *testing.T) {
	const none = math.MaxInt64
	for name, c := range map[string]struct {
		container, runtime int64
		want               int
	}{
		"no limit":           {none, none, 64 << 20},
		"only GOMEMLIMIT":    {none, 100 << 20, 64 << 20},
		"large":              {2 << 30, none, 64 << 20},
		"small":              {128 << 20, none, 4 << 20},
		"small, with a goal": {128 << 20, 100 << 20, 8 << 20},
	} {
		if got := fitQueue(64<<20, c.container, c.runtime); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
