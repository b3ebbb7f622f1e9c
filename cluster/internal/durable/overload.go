package durable

import (
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// The line of a grain that gets too many calls grows until each call waits for its whole timeout.
// The grain would then work only for callers that have given up. So the leader fails a call whose
// reply would be late, if another call can have the turn.
//
// The length of a turn is only a guess, which is wrong for quick calls that wait after a slow one.
// So no call fails until the guess has proved right, and that proof ends when the line is empty.

// replySlack is for the delays of a reply that the leader does not measure.
const replySlack = 10 * time.Millisecond

// An estimate is near the longest of some recent durations.
type estimate struct{ time.Duration }

// add limits the rise, so that a single slow turn fails no call.
func (e *estimate) add(sample time.Duration) {
	e.Duration = max(e.Duration-e.Duration/16, min(sample, 4*e.Duration+replySlack))
}

// sheds reports whether a call has waited too long for its turn, and then fails it. The caller
// holds mu, and has taken the call from the grain.
func (pl *partitionLeader) sheds(g *grain, c *call) bool {
	if len(g.calls) == 0 {
		return false
	}
	waited, left := time.Duration(pl.clock.now()-c.arrival), pl.timeLeft(c)
	c.seemsLate = left < g.callTime.Duration*5/4+pl.replyTime() && waited > max(left/8, replySlack)
	if !c.seemsLate || !g.isOverloaded {
		return false
	}
	pl.pending.BeginWrites()
	pl.finishCall(c, &wire.Outcome{Failure: "the grain is overloaded, and would answer after the " +
		"timeout: send fewer calls, or divide the work among more grains"}, false)
	return true
}

// measureCall follows the turn of a call. The caller holds mu, as for the next two methods.
func (pl *partitionLeader) measureCall(t *turn) {
	g, wasLate := t.grain, t.call.seemsLate && pl.timeLeft(t.call) < pl.replyTime()
	g.callTime.add(time.Since(t.began))
	g.isOverloaded = len(g.calls) > 0 && (g.isOverloaded || wasLate)
}

// timeLeft returns the time until a caller gives up, which may be negative.
func (pl *partitionLeader) timeLeft(c *call) time.Duration {
	return time.Duration(c.Deadline-pl.clock.now()) - deadlineMargin
}

// replyTime allows for the commit that is in flight, and then for that of the reply.
func (pl *partitionLeader) replyTime() time.Duration {
	return 2*pl.commitTime.Duration + replySlack
}
