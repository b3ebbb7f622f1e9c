package loadtest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
)

// A ledger records each call, its outcome and its effect, outside the group. It is safe for
// concurrent use.
type ledger struct {
	// open counts the calls without an outcome.
	open sync.WaitGroup

	mu      sync.Mutex
	records []record // guarded by mu
	// importedAt is the last time at which a command without a callback was applied. Guarded by mu.
	importedAt time.Time
}

type record struct {
	sender   *site
	call     call
	calledAt time.Time
	// isProbe marks a command of the light load that follows the row's load.
	isProbe bool
	err     error
	// position counts the applied commands, and is zero unless this one is among them.
	position   int
	isRepeated bool
}

var errNoCallback = errors.New("the command has no callback")

// add returns the ID of a new call, and the function that takes its outcome.
func (l *ledger) add(r record) (id int, done func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open.Add(1)
	l.records = append(l.records, r)
	id = len(l.records)
	return id, func(err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.records[id-1].err = err
		l.open.Done()
	}
}

// recordApplied is called by each member.
func (l *ledger) recordApplied(id, position int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &l.records[id-1]
	if r.position != 0 {
		r.isRepeated = r.isRepeated || r.position != position
		return
	}
	r.position = position
	if r.call == askWithoutCallback {
		l.importedAt = time.Now()
	}
}

// afterImport returns the later one of a time and importedAt.
func (l *ledger) afterImport(at time.Time) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.importedAt.After(at) {
		return l.importedAt
	}
	return at
}

// audit fails the test unless the effects match the outcomes and the order of the calls.
func (l *ledger) audit(t *testing.T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := map[*site]int{}
	for k, r := range l.records {
		isApplied := r.position != 0
		switch {
		case r.isRepeated:
			t.Fatalf("command %d was applied twice", k+1)
		case !isApplied && r.err == nil, isApplied && errors.Is(r.err, raft.ErrNotApplied):
			t.Fatalf("command %d has got the error %v, but applied is %t", k+1, r.err, isApplied)
		case r.call.isOrdered() && !isExplained(r.err):
			t.Fatalf("command %d has got %v, want an overload or a timeout", k+1, r.err)
		case isApplied && r.call.isOrdered() && r.position < last[r.sender]:
			t.Fatalf("command %d was applied before an earlier one of its sender", k+1)
		}
		last[r.sender] = max(last[r.sender], r.position)
	}
}

func isExplained(err error) bool {
	causes := []error{
		nil, errNoCallback, raft.ErrOverloaded, context.DeadlineExceeded, raft.ErrClosed,
	}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// count sums the records up. The cause of failures has ended at endedAt.
func (l *ledger) count(endedAt time.Time) (got outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.records {
		if r.err != nil && r.err != errNoCallback {
			got.recovery = max(got.recovery, r.calledAt.Sub(endedAt).Seconds())
		}
		if r.isProbe {
			continue
		}
		if r.position != 0 && r.call == askWithoutCallback {
			got.applied++
		}
		switch {
		case r.err == nil:
			got.succeeded++
		case errors.Is(r.err, raft.ErrNotApplied):
			got.refused++
		case r.err != errNoCallback:
			got.unknown++
		}
	}
	return got
}
