package durable

import (
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// If a grain gets too many calls, its queue grows until each call waits for its whole timeout. The
// grain would then work only for callers that have given up. So the leader fails a call whose reply
// would be late, provided that another call is waiting to run instead.
//
// The duration of a turn is only an estimate, which is wrong for fast calls that wait behind a slow
// one. So the leader fails calls only after a call that was predicted to be late really was late,
// and only until the queue is empty.

// replySlack allows for the delays of a reply that the leader does not measure, such as the
// network's.
const replySlack = 10 * time.Millisecond

// An estimate approximates the maximum of recent durations.
type estimate struct{ time.Duration }

// add records a sample. The estimate rises only gradually, so that one slow turn fails no call.
func (e *estimate) add(sample time.Duration) {
	e.Duration = max(e.Duration-e.Duration/16, min(sample, 4*e.Duration+replySlack))
}

// sheds fails a call if it has waited too long, and reports whether it did. The caller holds mu,
// and has removed the call from g.calls.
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

// measureCall updates a grain's overload state after the turn of a call. The caller holds mu, as
// for the next two methods.
func (pl *partitionLeader) measureCall(t *turn) {
	g, wasLate := t.grain, t.call.seemsLate && pl.timeLeft(t.call) < pl.replyTime()
	g.callTime.add(time.Since(t.began))
	g.isOverloaded = len(g.calls) > 0 && (g.isOverloaded || wasLate)
}

// timeLeft returns the time until a caller gives up, which may be negative.
func (pl *partitionLeader) timeLeft(c *call) time.Duration {
	return time.Duration(c.Deadline-pl.clock.now()) - deadlineMargin
}

// replyTime estimates the time from the end of a turn to its reply: the commit in flight, and then
// the turn's own commit.
func (pl *partitionLeader) replyTime() time.Duration {
	return 2*pl.commitTime.Duration + replySlack
}
