package link

import (
	"testing"
	"time"
)

func TestOnlyTheFirstDialOfAnEndingProcessIsRepeatedAtOnce(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		failures    int
		mayBeEnding bool
		least       time.Duration
	}{
		{1, true, 0},
		{2, true, 20 * ms},
		{1, false, 10 * ms},
		{3, false, 40 * ms},
		{1 << 30, true, 200 * ms},
	} {
		if got := dialPause(c.failures, c.mayBeEnding); got < c.least || got > 2*c.least {
			t.Errorf("%+v: got %v, want at most twice the least pause", c, got)
		}
	}
}
