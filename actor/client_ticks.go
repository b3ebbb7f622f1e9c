package raft

import (
	"time"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
)

// onTick ends requests whose context is done, and handles the attempts that are overdue.
func (w *clientWorker) onTick(now int64) {
	w.alarmAt, w.overdueAt = 0, 0
	isCanceled := func(o *clientRequest) bool { return o.done == nil && o.ctx.Err() != nil }
	hasRepeated := false
	isDue := func(o *clientRequest) bool {
		hasRepeated = hasRepeated || o.isRepeatedCommand()
		return isCanceled(o) || w.isOverdue(o, now)
	}
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(isDue) {
			if isCanceled(o) {
				w.end(o, o.ctx.Err())
			} else {
				o.lateCount = min(o.lateCount+1, 16)
				w.stopWaiting(o)
			}
		}
	}
	w.client.remoteRequests.reject("")
	route := w.client.route.Load() // nil without members
	if w.discoverAt > now+lateTicks && route != nil && !route.isLocal &&
		len(w.client.proposals.matching(w.isLate)) > 0 {
		w.discoverAt = now + lateTicks
	}
	if hasRepeated { // see onLeaderKnown
		w.discoverAt = min(w.discoverAt, now+lateTicks)
		w.overdueAt = min(w.overdueAt, now+lateTicks)
	}
	w.endIfDeleted(now)
	w.checkReadMember(now)
	w.discover(now)
	w.stopTicksIfIdle()
}

// onLeaderKnown ends the patience with repeated commands if the leader is new. They may wait at a
// former leader that hangs, and their patience has grown to many seconds.
func (w *clientWorker) onLeaderKnown(term uint64) {
	if term == w.leaderTerm {
		return
	}
	w.leaderTerm = term
	for _, f := range w.client.inflight() {
		for _, o := range f.matching((*clientRequest).isRepeatedCommand) {
			w.stopWaiting(o)
		}
	}
}

// isRepeatedCommand reports whether an attempt is in flight that follows a late one, and that any
// leader would accept. The opening of a session counts as a command.
func (o *clientRequest) isRepeatedCommand() bool {
	return o.attempt.Load() != nil && o.lateCount > 0 && (o.first.Kind == request.OpenSession ||
		o.first.Kind == request.Propose && o.isIdempotent() && o.inflight.client.term == 0)
}

// isLate reports whether another system is late with an attempt that can be repeated.
func (w *clientWorker) isLate(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.to.isLocal && o.isIdempotent() &&
		w.clock.Ticks()-o.time.Load() >= lateTicks
}

// isOverdue reports whether the attempt in flight is overdue. If not, the worker wakes when it is.
func (w *clientWorker) isOverdue(o *clientRequest, now int64) bool {
	attempt := o.attempt.Load()
	if attempt == nil {
		return false
	}
	at := o.overdueAt(attempt)
	if at > now && (w.overdueAt == 0 || at < w.overdueAt) {
		w.overdueAt = at
	}
	return at <= now
}

// stopWaiting goes on without the reply to the attempt in flight, unless that has just arrived. If
// another attempt follows, this one stays open.
func (w *clientWorker) stopWaiting(o *clientRequest) {
	attempt := o.attempt.Load()
	rejected := reject.New(Code_DEADLINE, attempt.LostOutcome(), "%s has not answered", o.to.name())
	switch {
	case !o.isRepeatable(o.to.isLocal):
		if attempt.Answered.CompareAndSwap(false, true) {
			w.onRejected(o, attempt, rejected)
		}
	case !attempt.Answered.Load() && o.keepOpen(attempt):
		o.noteRejection(rejected)
		w.retryOrEnd(o, rejected)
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
	if w.overdueAt != 0 {
		at = min(at, max(w.overdueAt, now+1))
	}
	for _, o := range w.paused {
		awaitsSession := o.needsSession() && w.session == 0
		if due := o.time.Load(); due > now || !awaitsSession {
			at = min(at, max(due, now+1))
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
	w.client.proposals.replyTicks.Store(0)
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
