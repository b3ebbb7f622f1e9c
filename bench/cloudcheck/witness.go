package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/retry"
)

// A witness collects the observations of all processes. It is safe for concurrent use.
type witness struct {
	// trace receives each observation as a line.
	trace io.Writer

	mu sync.Mutex
	// Guarded by mu.
	seen             map[kind][]string
	lastLeaderChange time.Time
}

// An excuse lists the kinds of observation that a step may cause.
type excuse []kind

var (
	noExcuse = excuse{}
	// handovers is for a step that moves leaders, or gives the balancer a reason to.
	handovers = excuse{leaderChanged}
	// stoppedProcess is for a step that stops a process gracefully.
	stoppedProcess = excuse{leaderChanged, protoActorWarning, lateGossip}
	// removedProcess is for a step in which a process leaves its groups. It may end before the
	// other members have learned of its successor.
	removedProcess = excuse{leaderChanged, leaderLost, protoActorWarning, lateGossip}
	// stoppedMembers is for a step that stops members in running processes. Each reports the loss
	// of its leader.
	stoppedMembers = excuse{leaderChanged, leaderLost}
)

const examplesMax = 5

// calmTime is longer than the time for which the balancer waits after a change of leaders.
const calmTime = 3 * time.Second

func newWitness(trace io.Writer) *witness {
	return &witness{trace: trace, seen: map[kind][]string{}}
}

func (w *witness) record(o observation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(w.trace, "%s: %s\n", o.Kind, o.Text)
	w.seen[o.Kind] = append(w.seen[o.Kind], o.Text)
	if o.Kind == leaderChanged {
		w.lastLeaderChange = time.Now()
	}
}

// awaitCalm waits for the work that follows a step, such as the deletion of files, and until the
// balancer has spread the leaders.
func (w *witness) awaitCalm(ctx context.Context) error {
	for left := calmTime; left > 0; {
		if err := retry.Sleep(ctx, left); err != nil {
			return fmt.Errorf("waiting for %v without a change of leaders: %w", calmTime, err)
		}
		w.mu.Lock()
		left = calmTime - time.Since(w.lastLeaderChange)
		w.mu.Unlock()
	}
	return nil
}

// count returns the number of different observations of a kind since the last verdict.
func (w *witness) count(k kind) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(slices.Compact(slices.Sorted(slices.Values(w.seen[k]))))
}

// forget discards and returns the observations so far.
func (w *witness) forget() map[kind][]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	seen := w.seen
	w.seen = map[kind][]string{}
	return seen
}

// verdict describes the findings since the last verdict. It returns nil if there are none.
func (w *witness) verdict(excused excuse) error {
	seen := w.forget()
	var errs []error
	for _, k := range []kind{
		failedCall, warning, protoActorWarning, lateGossip, leaderLost, leaderChanged,
	} {
		if texts := seen[k]; len(texts) > 0 && !slices.Contains(excused, k) {
			examples := strings.Join(texts[:min(len(texts), examplesMax)], "\n  ")
			errs = append(errs, fmt.Errorf("%s: %d, beginning with\n  %s", k, len(texts), examples))
		}
	}
	return errors.Join(errs...)
}
