package durable

import (
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// The line of a grain that gets too many calls grows until each call waits for its whole timeout.
// The grain would then work only for callers that have given up. So the host fails a call whose
// reply would be late, if another call can have the turn.

// replySlack is for the delays of a reply that the host does not measure.
const replySlack = 10 * time.Millisecond

// An estimate is near the longest of some recent durations.
type estimate struct{ time.Duration }

// add limits the rise, so that a single slow turn fails no call.
func (e *estimate) add(sample time.Duration) {
	e.Duration = max(e.Duration-e.Duration/16, min(sample, 4*e.Duration+replySlack))
}

// sheds reports whether a call has waited too long for its turn, and then fails it. The caller
// holds mu, and has taken the call from the grain.
func (h *host) sheds(g *grain, c *call) bool {
	if len(g.calls) == 0 {
		return false
	}
	now := h.clock.now()
	waited, left := time.Duration(now-c.arrival), time.Duration(c.Deadline-now)-deadlineMargin
	// The reply waits for the commit that is in flight, and then for its own.
	needed := g.callTime.Duration*5/4 + 2*h.commitTime.Duration + replySlack
	if left >= needed || waited <= max(left/8, replySlack) {
		return false
	}
	h.draft.beginWrites()
	h.finishCall(c, &wire.Outcome{Failure: "the grain is overloaded, and would answer after the " +
		"timeout: send fewer calls, or divide the work among more grains"}, false)
	return true
}
