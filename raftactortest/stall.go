package raftactortest

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stallTime is the fake time without any event after which a test waits for ever. It is longer
// than all timeouts of raftactor and of the fleet.
const stallTime = 15 * time.Minute

// samplePeriod is the time between two looks at a quiet test. It is odd, so that the test's own
// timers do not end at the same instants.
const samplePeriod = 61003 * time.Millisecond

var goroutineName = regexp.MustCompile(`^goroutine \d+ `)

// call runs a function of the user's test. If that waits for ever, as a request with t.Context does
// after all members have failed, call ends the test, and with it that context. Only the test's own
// goroutine can do so, which is why the function gets another one.
func (f *Fleet[A]) call(t testing.TB, test func()) {
	placed := f.t
	f.t = t // the fleet's methods now have the user's lines on their stacks
	f.journal.noteActivity(0)
	name, done := make(chan string, 1), make(chan struct{})
	go func() {
		defer close(done)
		name <- goroutineName.FindString(ownStack())
		if err := recovered(func() error { test(); return nil }); err != nil {
			placed.Errorf("raftactortest: %v", err)
		}
	}()
	t.Cleanup(func() {
		if !awaitClosed(done, patience) {
			synctest.Wait() // tells the race detector that the function rests
		}
		f.t = placed
	})
	if stack, isStalled := f.journal.awaitStall(<-name, done); isStalled {
		placed.Fatalf("raftactortest: the test has waited for %v of fake time in which nothing "+
			"has happened: give its request a deadline, or let time pass with Fleet.Advance\n%s",
			stallTime, stack)
	}
}

// awaitStall waits until a goroutine is done, or else returns the stack on which it waits in vain.
func (j *journal) awaitStall(goroutine string, done <-chan struct{}) (stack string, ok bool) {
	for !awaitClosed(done, samplePeriod-min(j.quietTime(), 0)) {
		if j.quietTime() < samplePeriod {
			continue
		}
		for _, stack := range allStacks() {
			switch state, isOwn := strings.CutPrefix(stack, goroutine); {
			case !isOwn:
			case strings.HasPrefix(state, "[sleep"):
				j.noteActivity(0)
			case j.quietTime() >= stallTime:
				return stack, true
			}
		}
	}
	return "", false
}

// noteActivity records that the test makes progress, now and for a further time.
func (j *journal) noteActivity(d time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if until := time.Now().Add(d); until.After(j.activeUntil) {
		j.activeUntil = until
	}
}

// quietTime returns the time since the last progress. It is negative while the test lets time pass.
func (j *journal) quietTime() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.activeUntil)
}
