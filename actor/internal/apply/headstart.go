package apply

import "time"

const (
	// slowRunMin is the duration from which a run of entries counts as slow.
	slowRunMin = 50 * time.Millisecond
	// headStartTime lets a caller wake up and lock the state. It slows a slow state machine down by
	// at most 2 %.
	headStartTime = time.Millisecond
)

// A headStart lets a reader lock the state before the applier begins its next command. The caller
// of a Ready request reads the state on its own goroutine. The applier would lock the state for its
// next command before that goroutine wakes up, and a slow command could then take the rest of the
// caller's time. So if the state machine is slow, the applier pauses briefly after such a reply.
// The zero value is ready for use.
type headStart struct {
	// isSlow is true if applying a run of entries has taken at least slowRunMin since the last pause.
	// isDue is true if a Ready request was answered after that run.
	isSlow, isDue bool
}

// recordRun records the end of a run of entries that has begun at start.
func (h *headStart) recordRun(start time.Time) {
	h.isSlow = h.isSlow || time.Since(start) >= slowRunMin
}

// recordReady records the reply to a Ready request.
func (h *headStart) recordReady() { h.isDue = h.isSlow }

// give pauses if a caller is about to read the state of a slow state machine.
func (h *headStart) give() {
	if h.isDue {
		*h = headStart{}
		time.Sleep(headStartTime)
	}
}
