package chain

import "testing"

func TestOnlyAnAwaitedTurnAndItsGoroutinesMarkTheirCalls(t *testing.T) {
	var c Tracker
	pool := make(chan func())
	defer close(pool)
	go func() {
		for job := range pool {
			job()
		}
	}()
	for name, way := range map[string]struct {
		run      func(call func())
		isMarked bool
	}{
		"the turn":      {func(call func()) { call() }, true},
		"its goroutine": {func(call func()) { go call() }, true},
		"another turn":  {func(call func()) { go c.RunTurn(false, call) }, false},
		"a pool":        {func(call func()) { pool <- call }, false},
	} {
		for _, isAwaited := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				c.RunTurn(isAwaited, func() {
					marks := make(chan bool, 1)
					way.run(func() { marks <- c.IsAwaited() })
					if got, want := <-marks, isAwaited && way.isMarked; got != want {
						t.Errorf("got %t, want %t", got, want)
					}
				})
			})
		}
	}
}

// A durable turn may have begun before the handover that waits for it, and so without a mark.
func TestTheFirstStepOfAHandoverMarksTheCallsOfDurableTurns(t *testing.T) {
	var c Tracker
	c.Handovers.Add(1)
	c.InFirstStep.Add(1)
	var durable, ordinary bool
	c.RunDurableTurn(false, func() { durable = c.IsAwaited() })
	c.RunTurn(false, func() { ordinary = c.IsAwaited() })
	if !durable || ordinary {
		t.Errorf("got %t for a durable turn and %t for an ordinary one", durable, ordinary)
	}
}

// BenchmarkTracker measures what the mark adds to a turn with one call. Compare it with the time of
// a whole call in the cluster's BenchmarkDurable.
func BenchmarkTracker(b *testing.B) {
	for name, isAwaited := range map[string]bool{"usually": false, "in a handover": true} {
		b.Run(name, func(b *testing.B) {
			var c Tracker
			for b.Loop() {
				c.RunTurn(isAwaited, func() { c.IsAwaited() })
			}
		})
	}
}
