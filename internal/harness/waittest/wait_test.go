package waittest

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A recorder keeps the failure of a test instead of failing it.
type recorder struct{ failure string }

func (*recorder) Helper() {}

func (r *recorder) Fatalf(format string, args ...any) {
	r.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestAWaitEndsWithItsConditionOrItsTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		poller           Poller
		holdsAfter, want time.Duration
		failure          string
	}{
		"at once": {},
		"later":   {holdsAfter: 25 * time.Millisecond, want: 30 * time.Millisecond},
		"too late": {
			Poller{Timeout: 3 * time.Second, Pause: 2 * time.Second},
			time.Hour, 4 * time.Second,
			"timed out after 3s: the goal",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, began := new(recorder), time.Now()
			var waiting sync.WaitGroup
			waiting.Go(func() {
				c.poller.Until(r, "the goal", func() bool {
					return time.Since(began) >= c.holdsAfter
				})
			})
			waiting.Wait()
			if got := time.Since(began); got != c.want || r.failure != c.failure {
				t.Errorf("%s: got %q after %v, want %q after %v",
					name, r.failure, got, c.failure, c.want)
			}
		})
	}
}
