package client

import (
	"context"
	"testing"
	"time"
)

// A countingContext counts how often the client judges its command.
type countingContext struct {
	context.Context
	calls *int
}

func (c countingContext) Deadline() (time.Time, bool) {
	*c.calls++
	return time.Time{}, false
}

// During a rolling upgrade, each refusal of a command asks whether the session is full. A visit of
// all commands would make that work quadratic.
func TestTheCheckForAFullSessionVisitsNoOlderCommand(t *testing.T) {
	l, visits := newList(t, 100, 1<<20, true), 0
	for range 100 {
		o := mustAdd(t, l, true)
		o.Context, o.dueAt = countingContext{t.Context(), &visits}, -ticksOf(longWait)
	}
	l.session = 1
	if !l.isSessionFull() || visits > 1 {
		t.Errorf("got %d visits, want a full session after at most one", visits)
	}
}
