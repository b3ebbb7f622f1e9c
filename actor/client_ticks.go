package raft

import (
	"cmp"
	"time"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
)

// onTick ends requests whose context is done, and attempts that should have been answered some time
// ago.
func (w *clientWorker) onTick(now int64) {
	w.alarmAt = 0
	isCanceled := func(o *clientRequest) bool { return o.done == nil && o.ctx.Err() != nil }
	isDue := func(o *clientRequest) bool { return isCanceled(o) || o.isOverdue(now) }
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(isDue) {
			if isCanceled(o) {
				w.end(o, o.ctx.Err())
			} else {
				o.abandonAttempt()
			}
		}
	}
	w.client.remoteRequests.reject("")
	route := w.client.route.Load() // nil without members
	if w.discoverAt > now+lateTicks && route != nil && !route.isLocal &&
		len(w.client.proposals.matching(w.isLate)) > 0 {
		w.discoverAt = now + lateTicks
	}
	w.discover(now)
	w.stopTicksIfIdle()
}

// isLate reports whether another system is late with an attempt that can be repeated.
func (w *clientWorker) isLate(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.to.isLocal && o.isIdempotent() &&
		w.clock.Ticks()-o.time >= lateTicks
}

func (o *clientRequest) isOverdue(now int64) bool {
	attempt := o.attempt.Load()
	if attempt == nil {
		return false
	}
	timeout := cmp.Or(attempt.Timeout, lostAttemptMax)
	return now-o.time >= int64((timeout+timeout/4)/clientTick)
}

// abandonAttempt rejects the attempt, unless it has just been answered.
func (o *clientRequest) abandonAttempt() {
	attempt := o.attempt.Load()
	if attempt.Answered.CompareAndSwap(false, true) {
		o.timeouts++
		o.OnReply(attempt, request.Reply{Rejected: reject.New(Code_DEADLINE, attempt.LostOutcome(),
			"%s has not answered", o.to.pid.Id)})
	}
}

func (w *clientWorker) startTicks() {
	if w.ticking.Swap(true) {
		return
	}
	w.alarm, w.alarmAt, w.idle = w.clock.NewAlarm(func() { w.post(ticked{}) }), 0, 0
	if !w.stoppedAt.IsZero() { // the clock may have stood still
		counted := w.clock.Ticks() - w.stoppedTick
		w.discoverAt -= int64(time.Since(w.stoppedAt)/clientTick) - counted
	}
	w.discover(w.clock.Ticks()) // now, because the only known member may end soon
}

// setAlarm has the worker woken at the next tick, or later if nothing is urgent.
func (w *clientWorker) setAlarm() {
	if !w.ticking.Load() {
		return
	}
	now, route := w.clock.Ticks(), w.client.route.Load()
	at := now + relaxedTicks
	if w.hasCallbacks.Load() || route == nil || !route.isLocal {
		at = now + 1
	}
	for _, o := range w.paused {
		if awaitsSession := o.needsSession() && w.session == 0; o.time > now || !awaitsSession {
			at = min(at, max(o.time, now+1))
		}
	}
	if w.alarmAt == 0 || at < w.alarmAt {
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
	if w.isRealTime {
		w.stoppedAt, w.stoppedTick = time.Now(), w.clock.Ticks()
	}
	w.ticking.Store(false)
	if !w.isIdle() { // a request has just started, and relied on the ticks
		w.startTicks()
	}
}

func (w *clientWorker) isIdle() bool {
	c := w.client
	return c.proposals.isEmpty() && c.queries.isEmpty() && c.openings.isEmpty()
}
