package client

import (
	"math"
	"slices"
	"time"
)

// noTime is a time that the worker's clock does not reach.
const noTime = math.MaxInt64

// now returns the time by the worker's clock, in ticks.
func (c *Client) now() int64 { return c.worker.clock.Ticks() }

func (c *Client) since(tick int64) time.Duration { return durationOf(c.now() - tick) }

func durationOf(ticks int64) time.Duration { return time.Duration(ticks) * clientTick }

func ticksOf(d time.Duration) int64 { return int64(d / clientTick) }

func (w *clientWorker) onTick(now int64) {
	c := w.client
	w.alarmAt, w.nextCheckAt = noTime, noTime
	c.mu.Lock()
	for _, l := range c.lists() {
		w.checkRequests(l, now)
	}
	c.mu.Unlock()
	w.expireBacklog()
	c.remoteRequests.reject("")
	w.failIfReplaced(now)
	w.failIfDeleted(now)
	w.watchReads(now)
	c.router.Poll()
	w.stopTicksIfIdle()
}

// checkRequests fails the requests whose time is over, and abandons the overdue attempts.
func (w *clientWorker) checkRequests(l *requestList, now int64) {
	if l.oldest != nil && l.oldest.hasResult() {
		l.advancedAt = now // its result arrived while a callback blocked the worker
	}
	l.dissolveBursts((*burst).needsWorker)
	// Commands share their contexts, which may end during the search. Search from the newest
	// command to the oldest: if a command is found expired, all older commands with the same
	// context then are, too, so the callbacks keep their order.
	var timedOut, overdue []*clientRequest
	for o := l.newest; o != nil; o = o.older {
		switch {
		case o.burst != nil:
			if o.state != finished && len(timedOut) > 0 && o.burst.needsWorker() {
				w.checkRequests(l, now) // its context has ended during the search
				return
			}
		case o.hasTimedOut():
			timedOut = append(timedOut, o)
		case o.awaitsReply():
			w.watchLeader(o, now)
			if at := o.overdueAt(); at <= now || w.isLeftBehind(o, now) {
				overdue = append(overdue, o)
			} else {
				w.wakeAt(at)
			}
		}
	}
	for _, o := range slices.Backward(overdue) {
		if o.overdueAt() <= now {
			o.lateCount = min(o.lateCount+1, backoffsMax)
		}
		w.abandon(o)
	}
	for _, o := range slices.Backward(timedOut) {
		o.isExpired = true
		o.expire()
	}
}

// hasResult reports whether the request, or the first command of a burst, has succeeded.
func (o *clientRequest) hasResult() bool {
	return o.state == finished && o.err == nil ||
		o.burst != nil && o.burst.released < o.burst.finished
}

// wakeAt makes the worker check the requests no later than at.
func (w *clientWorker) wakeAt(at int64) { w.nextCheckAt = min(w.nextCheckAt, at) }

func (w *clientWorker) startTicks() {
	if w.ticking.Swap(true) {
		return
	}
	w.alarm, w.alarmAt, w.idle = w.clock.NewAlarm(func() { w.post(ticked{}) }), noTime, 0
	if !w.stoppedAt.IsZero() { // the clock may have been stopped while the client was idle
		missed := ticksOf(time.Since(w.stoppedAt)) - (w.clock.Ticks() - w.stoppedTick)
		w.client.router.AddIdleTime(missed)
	}
	w.client.router.Poll() // now, because the only known member may end soon
}

// setAlarm schedules the worker's next wake-up: at the next tick, or later if nothing is urgent.
func (w *clientWorker) setAlarm() {
	if !w.ticking.Load() {
		return
	}
	now, route := w.clock.Ticks(), w.client.router.Route()
	at := now + relaxedTicks
	if w.hasCallbacks.Load() || route == nil || !route.IsLocal {
		at = now + 1
	}
	if at = min(at, max(w.nextCheckAt, now+1)); at < w.alarmAt {
		w.alarmAt = at
		w.alarm.Set(at)
	}
}

func (w *clientWorker) stopTicksIfIdle() {
	if w.idle++; !w.isIdle() {
		w.idle = 0
	}
	if w.idle < idleTicks || !w.ticking.Load() {
		return
	}
	w.alarm.Close()
	w.client.forgetResults()
	w.refusals = versionRefusals{}
	if w.isRealTime { // with a test's timer, real time would make the run unrepeatable
		w.stoppedAt, w.stoppedTick = time.Now(), w.clock.Ticks()
	}
	w.ticking.Store(false)
	if !w.isIdle() { // a request has just started, and relied on the ticks
		w.startTicks()
	}
}

func (w *clientWorker) isIdle() bool {
	c := w.client
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.commands.oldest == nil && c.queries.oldest == nil && c.openings.oldest == nil
}

// forgetResults resets the measurements after an idle period. The next commands may be different
// ones, and the worker's clock may now stand still.
func (c *Client) forgetResults() {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.commands
	l.lastLatency, l.hasResult, l.pace = 0, false, pace{}
	l.isHolding, l.hasBacklog = false, false
	if l.oldest == nil {
		l.bursts = nil
	}
}
