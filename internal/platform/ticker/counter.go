package ticker

import "sync/atomic"

// A Counter counts the ticks that a raft actor has not handled yet, and wakes the actor when its
// next timeout is due. Only the raft actor may call its methods, unless a method's comment allows
// concurrent use.
type Counter struct {
	// ticker is nil before Start and after Stop.
	ticker atomic.Pointer[Ticker]
	alarm  *Alarm
	// handled is the value of Ticker.Ticks up to which the raft actor has taken the ticks.
	handled atomic.Int64
	// handledCalls is the value of Ticker.Calls up to which the raft actor has taken the ticks.
	handledCalls int64
	// due is the number of ticks, counted from handled, after which the raft actor is woken.
	due atomic.Int64
	// wokenAt is the value of Ticker.Calls when the alarm last fired.
	wokenAt atomic.Int64
	// suspension is the latest suspension of the process that this counter has seen, or nil.
	suspension *Suspension
}

// Elapsed returns the number of ticks that have passed, but are not handled yet. It is safe for
// concurrent use.
func (c *Counter) Elapsed() int64 {
	source := c.ticker.Load()
	if source == nil {
		return 0
	}
	return max(0, source.Ticks()-c.handled.Load())
}

// Overdue returns the number of ticks for which the raft actor has been due to run. Ticks during
// which the process was suspended or short of CPU do not count. It is safe for concurrent use.
func (c *Counter) Overdue() int64 {
	source := c.ticker.Load()
	if source == nil {
		return 0
	}
	return max(0, min(c.Elapsed()-c.due.Load(), source.Calls()-c.wokenAt.Load())+1)
}

// TakeIdle is like Take, but stops before the tick at which a timeout is due. A follower must not
// time out while a heartbeat is waiting in its mailbox. The raft actor therefore calls TakeIdle,
// then handles its messages, and only then calls Take.
func (c *Counter) TakeIdle() (elapsed, active int64) {
	if elapsed = min(c.Elapsed(), c.due.Load()-1); elapsed <= 0 {
		return 0, 0
	}
	active = nodeTicks(elapsed, c.ticker.Load().Calls()-c.handledCalls, elapsed)
	c.handled.Add(elapsed)
	c.due.Add(-elapsed)
	c.handledCalls += active
	return elapsed, active
}

// Take marks all elapsed ticks as handled, and returns their number. active is the number of these
// ticks that count towards the node's timeouts.
func (c *Counter) Take() (elapsed, active int64) {
	if elapsed = c.Elapsed(); elapsed == 0 {
		return 0, 0
	}
	calls := c.ticker.Load().Calls()
	active = nodeTicks(elapsed, calls-c.handledCalls, c.due.Load())
	c.handled.Add(elapsed)
	c.handledCalls = calls
	return elapsed, active
}

// nodeTicks returns how many of the elapsed ticks count towards the node's timeouts. A member must
// not blame its peers for a time in which it could not receive their messages. So a suspension of
// the process, which the timer reports in one call, counts as one tick. Ticks beyond due do not
// count either, because the raft actor was too busy to run.
func nodeTicks(elapsed, calls, due int64) int64 { return max(1, min(elapsed, calls, due)) }

// TakeSuspension returns the length in ticks of the process's latest suspension, or zero if there
// has been no new suspension since the previous call.
func (c *Counter) TakeSuspension() int64 {
	source := c.ticker.Load()
	if source == nil || source.LastSuspension() == c.suspension {
		return 0
	}
	c.suspension = source.LastSuspension()
	return c.suspension.Ticks
}

// AllowProbe reports whether the member may ask other actor systems for their status in this tick.
// See [Ticker.AllowProbe].
func (c *Counter) AllowProbe() bool { return c.ticker.Load().AllowProbe() }

// Start begins to count the ticks of source. The ticker calls wake, on the ticker's goroutine, at
// the next tick and then whenever the time set by WakeAfter has come.
func (c *Counter) Start(source *Ticker, wake func()) {
	c.alarm = source.NewAlarm(func() {
		c.wokenAt.Store(source.Calls())
		wake()
	})
	c.handled.Store(source.Ticks())
	c.handledCalls, c.suspension = source.Calls(), source.LastSuspension()
	c.ticker.Store(source)
	c.WakeAfter(1)
}

// WakeAfter sets the alarm to wake the raft actor due ticks after the last handled tick.
func (c *Counter) WakeAfter(due int64) {
	if c.due.Store(due); c.alarm != nil {
		c.alarm.Set(c.handled.Load() + due)
	}
}

// Align rounds a wait of due ticks up, so that the wait ends when the ticker's count is a multiple
// of period.
func (c *Counter) Align(due, period int64) int64 {
	end := c.handled.Load() + due
	return due + (period-end%period)%period
}

// Stop stops counting, and cancels the alarm. It does nothing before Start.
func (c *Counter) Stop() {
	if c.alarm != nil {
		c.alarm.Close()
		c.ticker.Store(nil)
	}
}
