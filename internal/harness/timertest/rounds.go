package timertest

import (
	"flag"
	"iter"
	"testing"
	"time"
)

const (
	defaultTime = 2 * time.Second
	shortTime   = 500 * time.Millisecond
)

var runTime = flag.Duration("for", 0, "how long each random test runs; 0: 2s, or 0.5s with -short")

// Rounds returns the numbers 0, 1, 2, ... until the test has failed or its time has passed, but
// at least the given number of them: a test that checked nothing must not pass. The numbers do not
// depend on the time, so a test that derives its seeds from them can replay each round.
//
// The test's time is that of the flag -for, but it ends before the deadline that -timeout sets.
// The test's log reports the number of rounds.
func Rounds(t *testing.T, least int) iter.Seq[int] {
	return func(yield func(int) bool) {
		t.Helper()
		start := time.Now()
		end := start.Add(timeOf(t))
		n := 0
		for !t.Failed() && (n < least || time.Now().Before(end)) && yield(n) {
			n++
		}
		t.Logf("%d rounds in %v", n, time.Since(start).Round(time.Millisecond))
	}
}

func timeOf(t *testing.T) time.Duration {
	d := *runTime
	if d == 0 {
		d = defaultTime
		if testing.Short() {
			d = shortTime
		}
	}
	if deadline, ok := t.Deadline(); ok {
		d = min(d, time.Until(deadline)*9/10) // the rest is for the report, and for other tests
	}
	return d
}
