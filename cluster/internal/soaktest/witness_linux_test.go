package soaktest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/soaktest/service"
)

// requestPause is the time between two requests to a process.
const requestPause = 500 * time.Millisecond

// A witness sends the requests that increment counters, and counts their outcomes outside the
// groups. Each name of a process has its own counter for each path, so that an unknown outcome at a
// killed process cannot make up for a lost command of a different process.
type witness struct {
	mu      sync.Mutex
	tallies map[string]tally // by the URL path of the counter; guarded by mu
}

// A tally counts requests. A failed one may have been applied.
type tally struct {
	acknowledged, failed int64
	lastFailure          error
}

func (w *witness) increment(p *process, path service.Path) {
	counter := fmt.Sprintf("/counters/%s/%s", path, p.name)
	_, err := p.fetch("POST", counter)
	w.mu.Lock()
	defer w.mu.Unlock()
	sum := w.tallies[counter]
	if err == nil {
		sum.acknowledged++
	} else {
		sum.failed++
		sum.lastFailure = err
	}
	w.tallies[counter] = sum
}

// load sends requests on all paths in turn, until the process ends or stop is called. stop waits
// for the last reply.
func (w *witness) load(t *testing.T, p *process) (stop func()) {
	running, cancel := context.WithCancel(t.Context())
	var sender sync.WaitGroup
	sender.Go(func() {
		for n := 0; running.Err() == nil && !p.HasEnded(); n++ {
			w.increment(p, service.Paths[n%len(service.Paths)])
			time.Sleep(requestPause)
		}
	})
	t.Cleanup(sender.Wait)
	return func() {
		cancel()
		sender.Wait()
	}
}

// checkCounters compares the counters at a process with the tallies. All loads must have stopped.
func (w *witness) checkCounters(t *testing.T, p *process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var total tally
	for _, counter := range slices.Sorted(maps.Keys(w.tallies)) {
		sum := w.tallies[counter]
		var got int64
		poller.Retry(t, func() error { // the message of a durable grain arrives after the reply
			if got = call[int64](t, p, "GET", counter); got < sum.acknowledged {
				return fmt.Errorf("%s is %d, want at least %d", counter, got, sum.acknowledged)
			}
			return nil
		})
		if sent := sum.acknowledged + sum.failed; got > sent {
			t.Errorf("%s is %d after %d requests", counter, got, sent)
		}
		if sum.failed > 0 {
			t.Logf("%s: %d acknowledged, %d failed, the last with: %v",
				counter, sum.acknowledged, sum.failed, sum.lastFailure)
		}
		// Kills fail a few requests. But a path that mostly fails cannot show its leaks.
		if sum.failed > 1+sum.acknowledged/10 {
			t.Errorf("%s: more than a tenth of the requests have failed", counter)
		}
		total.acknowledged += sum.acknowledged
		total.failed += sum.failed
	}
	t.Logf("%d commands were acknowledged, and %d requests failed",
		total.acknowledged, total.failed)
}
