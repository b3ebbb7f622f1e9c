package client

import (
	"testing"
	"time"
)

func TestARefusalProvesAnOverloadUntilNoCommandIsQueued(t *testing.T) {
	l := newList(t, 10, 1000, true)
	first, second, third := mustAdd(t, l, true), mustAdd(t, l, true), mustAdd(t, l, true)
	if first.fail(errNoResults); l.overload.isProved {
		t.Error("got an overload in an outage")
	}
	l.hasResult = true
	if mustAdd(t, l, true).fail(errTooLate); l.overload.isProved {
		t.Error("got an overload from a short timeout at the end of the queue")
	}
	if second.fail(errTooLate); !l.overload.isProved {
		t.Error("got no overload after a refusal")
	}
	if third.fail(ErrClosed); l.overload.isProved {
		t.Error("got an overload without a queued command")
	}
}

func TestAnOverloadDemandsMoreTimeOnlyWhileCommandsKeepFailing(t *testing.T) {
	const s = time.Second
	var v overload
	for _, step := range []struct{ now, waited, want time.Duration }{
		{10 * s, 5 * s, 0},
		{10 * s, 5 * s, 0},
		{11 * s, 5 * s, s},
		{30 * s, 3 * s, 3 * s},
		{31 * s, s, 3 * s},
	} {
		if v.record(step.now, step.waited); v.leftMin != step.want {
			t.Errorf("at %v: got %v, want %v", step.now, v.leftMin, step.want)
		}
	}
}

// The backlogs of other senders can keep all results from a client for seconds. A probe at its last
// moment would then time out in flight.
func TestOnlyAFirstCommandProbesAtItsLastMoment(t *testing.T) {
	const timeout, stalled, left = 5 * time.Second, 4 * time.Second, 100 * time.Millisecond
	l := newList(t, 10, 1000, true)
	o := mustAdd(t, l, true)
	l.progressAt -= ticksOf(stalled)
	if got := l.probeVerdict(o, timeout, left); got != noReason {
		t.Errorf("got the verdict %v for a first command, want it to be sent", got)
	}
	l.hasResult = true
	if got := l.probeVerdict(o, timeout, left); got != tooLate {
		t.Errorf("got the verdict %v after a result, want a refusal", got)
	}
}
