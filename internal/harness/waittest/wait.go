// Package waittest repeats a check until it passes, for a condition that no channel announces.
//
//	waittest.Until(t, "member 2 votes", isVoter)
//	waittest.Retry(t, func() error { return v.Health(ctx) })
//
// It only sleeps and reads the clock, so in a bubble of testing/synctest it waits in fake time.
package waittest

import (
	"cmp"
	"errors"
	"time"
)

// T is the part of testing.TB that this package needs.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// A Poller has the times of a wait. The functions of this package use the zero Poller.
type Poller struct {
	// Timeout is the time after which the test fails. The default of a minute allows for a busy
	// machine.
	Timeout time.Duration
	// Pause is the time between two checks. The default is 10 ms.
	Pause time.Duration
}

// Until waits until a condition holds. what names it in the failure.
func Until(t T, what string, holds func() bool) {
	t.Helper()
	Poller{}.Until(t, what, holds)
}

// Retry repeats an attempt until it succeeds. The failure has its last error.
func Retry(t T, attempt func() error) {
	t.Helper()
	Poller{}.Retry(t, attempt)
}

// Until is [Until] with the poller's times.
func (p Poller) Until(t T, what string, holds func() bool) {
	t.Helper()
	p.Retry(t, func() error {
		if !holds() {
			return errors.New(what)
		}
		return nil
	})
}

// Retry is [Retry] with the poller's times.
func (p Poller) Retry(t T, attempt func() error) {
	t.Helper()
	timeout, pause := cmp.Or(p.Timeout, time.Minute), cmp.Or(p.Pause, 10*time.Millisecond)
	began := time.Now()
	for err := attempt(); err != nil; err = attempt() {
		if time.Since(began) > timeout {
			t.Fatalf("timed out after %v: %v", timeout, err)
		}
		time.Sleep(pause)
	}
}
