package ticker

import "sync/atomic"

// A Counter collects the ticks between two turns. Only the raft actor changes it.
type Counter struct {
	// ticker is nil before the start.
	ticker atomic.Pointer[Ticker]
	alarm  *Alarm
	// handled is the ticker's count at the last take, and handledCalls that of its calls.
	handled      atomic.Int64
	handledCalls int64
	// due is the number of ticks after handled at which the raft actor is woken.
	due atomic.Int64
	// wokenAt is the ticker's count of calls at the last wake-up.
	wokenAt atomic.Int64
	// suspension is the last one of the process that the member knows, or nil.
	suspension *Suspension
}

// Elapsed returns the ticks that have passed, but are not handled yet. It is safe for concurrent
// use.
func (t *Counter) Elapsed() int64 {
	source := t.ticker.Load()
	if source == nil {
		return 0
	}
	return max(0, source.Ticks()-t.handled.Load())
}

// Overdue returns the ticks for which the member has been due, without those in which the process
// was suspended or short of CPU. It is safe for concurrent use.
func (t *Counter) Overdue() int64 {
	source := t.ticker.Load()
	if source == nil {
		return 0
	}
	return max(0, min(t.Elapsed()-t.due.Load(), source.Calls()-t.wokenAt.Load())+1)
}

// TakeIdle is take for the ticks before the one that is due. They have passed before the messages
// of a turn, which may postpone what is due.
func (t *Counter) TakeIdle() (elapsed, active int64) {
	if elapsed = min(t.Elapsed(), t.due.Load()-1); elapsed <= 0 {
		return 0, 0
	}
	active = nodeTicks(elapsed, t.ticker.Load().Calls()-t.handledCalls, elapsed)
	t.handled.Add(elapsed)
	t.due.Add(-elapsed)
	t.handledCalls += active
	return elapsed, active
}

// Take returns the elapsed ticks, and how many of them count for the node.
func (t *Counter) Take() (elapsed, active int64) {
	if elapsed = t.Elapsed(); elapsed == 0 {
		return 0, 0
	}
	calls := t.ticker.Load().Calls()
	active = nodeTicks(elapsed, calls-t.handledCalls, t.due.Load())
	t.handled.Add(elapsed)
	t.handledCalls = calls
	return elapsed, active
}

// nodeTicks returns how many of the elapsed ticks count for the node. If the process was suspended,
// the timer reports all ticks since then in one call. They count as one, because the other members
// had no chance to be heard. The same applies to the ticks after due, when this actor was busy.
func nodeTicks(elapsed, calls, due int64) int64 { return max(1, min(elapsed, calls, due)) }

// TakeSuspension returns the ticks for which the process was suspended since the last call.
func (t *Counter) TakeSuspension() int64 {
	source := t.ticker.Load()
	if source == nil || source.LastSuspension() == t.suspension {
		return 0
	}
	t.suspension = source.LastSuspension()
	return t.suspension.Ticks
}

// AllowProbe is [Ticker.AllowProbe].
func (t *Counter) AllowProbe() bool { return t.ticker.Load().AllowProbe() }

// Start begins to count. The ticker calls wake on its own goroutine whenever the member is due.
func (t *Counter) Start(source *Ticker, wake func()) {
	t.alarm = source.NewAlarm(func() {
		t.wokenAt.Store(source.Calls())
		wake()
	})
	t.handled.Store(source.Ticks())
	t.handledCalls, t.suspension = source.Calls(), source.LastSuspension()
	t.ticker.Store(source)
	t.WakeAfter(1)
}

// WakeAfter has the raft actor woken when so many ticks have elapsed.
func (t *Counter) WakeAfter(due int64) {
	if t.due.Store(due); t.alarm != nil {
		t.alarm.Set(t.handled.Load() + due)
	}
}

// Align lengthens a wait, so that it ends when the ticker's count is a multiple of period.
func (t *Counter) Align(due, period int64) int64 {
	end := t.handled.Load() + due
	return due + (period-end%period)%period
}

// Stop ends the counting, if it has begun.
func (t *Counter) Stop() {
	if t.alarm != nil {
		t.alarm.Close()
		t.ticker.Store(nil)
	}
}
