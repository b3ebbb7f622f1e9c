package lease

import (
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

func TestALeaseExpiresAfterOneSuspicionHasLastedForItsDuration(t *testing.T) {
	for name, c := range map[string]struct {
		seen  roster.Epoch
		age   time.Duration
		isDue bool
	}{
		"too early":            {2, 59 * time.Minute, false},
		"after the duration":   {2, 61 * time.Minute, true},
		"after an earlier one": {1, 61 * time.Minute, false},
	} {
		p := roster.Process{
			Lease: 1, Suspicion: 2, Applicant: roster.Applicant{Duration: time.Hour},
		}
		before := &routing.View{
			Suspicions: clock.Stopwatch[roster.Epoch]{c.seen: clock.Now() - c.age},
		}
		v := before.Next(&roster.State{Processes: []roster.Process{p}})
		e := &Expirer{Timeout: time.Second} // the process's own duration counts
		if _, got := e.dueCommand(t.Context(), v, p, nil); got != c.isDue {
			t.Errorf("%s: got an expiry: %t, want %t", name, got, c.isDue)
		}
	}
}
