package state

import "time"

// holdUpTime is how long a watcher or Freeze may wait for the lock or hold it, before the function
// of OnHoldUp is called.
const holdUpTime = 250 * time.Millisecond

// OnHoldUp sets a function that is called, on its own goroutine, when something other than a write
// blocks readers for a long time. The cause is a watcher or a capture that hangs, or that waits for
// a reader that hangs.
func (g *Guard) OnHoldUp(report func()) { g.onHoldUp.Store(&report) }

// timeHoldUp starts the timer for the function of OnHoldUp. The caller stops the timer when it
// neither waits for the lock nor holds it.
func (g *Guard) timeHoldUp() *time.Timer {
	return time.AfterFunc(holdUpTime, func() {
		if report := g.onHoldUp.Load(); report != nil {
			(*report)()
		}
	})
}
