package state

import "time"

// holdUpTime is the time after which a watcher or a capture counts as holding up all readers.
const holdUpTime = 250 * time.Millisecond

// OnHoldUp sets a function that is called, on a goroutine of its own, when readers are kept out for
// long by something other than a write. That is a watcher or a capture that hangs, or that waits
// for a reader that hangs.
func (g *Guard) OnHoldUp(report func()) { g.onHoldUp.Store(&report) }

// timeHoldUp returns a timer that the caller stops when it no longer wants or holds the lock.
func (g *Guard) timeHoldUp() *time.Timer {
	return time.AfterFunc(holdUpTime, func() {
		if report := g.onHoldUp.Load(); report != nil {
			(*report)()
		}
	})
}
