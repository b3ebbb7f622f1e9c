package raftactortest

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stallTime is the fake time without any event after which a test counts as blocked forever. It is
// longer than all timeouts of raftactor and of the fleet.
const stallTime = 15 * time.Minute

// samplePeriod is the interval at which a quiet test is inspected. It is not a round number, so
// that it does not coincide with the test's own timers.
const samplePeriod = 61003 * time.Millisecond

var goroutineName = regexp.MustCompile(`^goroutine \d+ `)

// call runs a function of the user's test. The function may block forever, as a request with
// t.Context does after all members have failed. call then fails the test, which cancels that
// context. Only the test's own goroutine can end the test, so the function runs on a separate
// goroutine.
func (f *Fleet[A]) call(t testing.TB, test func()) {
	placed := f.t
	f.t = t // t.Helper can now report the user's own lines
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
			synctest.Wait() // shows the race detector that the function is blocked
		}
		f.t = placed
	})
	if stack, isStalled := f.journal.awaitStall(<-name, done); isStalled {
		placed.Fatalf("raftactortest: the test has waited for %v of fake time in which nothing "+
			"has happened: give its request a deadline, or let time pass with Fleet.Advance\n%s",
			stallTime, stack)
	}
}

// awaitStall waits until done is closed. If the named goroutine stalls first, it returns the
// goroutine's stack and true.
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

// noteActivity records that the test is making progress, now and for the further duration d.
func (j *journal) noteActivity(d time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if until := time.Now().Add(d); until.After(j.activeUntil) {
		j.activeUntil = until
	}
}

// quietTime returns the time since the test last made progress. [Fleet.Advance] counts its whole
// duration as progress in advance, so the result is negative until that duration has passed.
func (j *journal) quietTime() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.activeUntil)
}
