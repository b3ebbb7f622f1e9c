package client

import (
	"time"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/raftpb"
)

// onTick ends requests whose context is done, and handles the attempts that are overdue.
func (w *clientWorker) onTick(now int64) {
	w.alarmAt, w.overdueAt = 0, 0
	isDue := func(o *clientRequest) bool {
		w.watchLeader(o, now)
		return o.isCanceled() || w.isOverdue(o, now) || w.isLeftBehind(o, now)
	}
	for _, f := range w.client.inflight() {
		var canceled []*clientRequest
		for _, o := range f.matching(isDue) {
			// A result of another command may have extended the grace of this one meanwhile.
			switch {
			case o.isCanceled():
				canceled = append(canceled, o)
			case w.isOverdue(o, now):
				o.lateCount = min(o.lateCount+1, 16)
				w.stopWaiting(o)
			case w.isLeftBehind(o, now):
				w.stopWaiting(o)
			}
		}
		if len(canceled) > 0 {
			w.endCanceled(f, canceled)
		}
	}
	w.client.remoteRequests.reject("")
	w.endIfDeleted(now)
	w.watchReads(now)
	w.discover(now)
	w.stopTicksIfIdle()
}

// isOverdue reports whether the attempt in flight is overdue. If not, the worker wakes when it is.
func (w *clientWorker) isOverdue(o *clientRequest, now int64) bool {
	attempt := o.attempt.Load()
	if attempt == nil {
		return false
	}
	at := o.overdueAt(attempt)
	if at > now {
		w.wakeAt(at)
	}
	return at <= now
}

// wakeAt has the worker check the attempts at this time, at the latest.
func (w *clientWorker) wakeAt(at int64) {
	if w.overdueAt == 0 || at < w.overdueAt {
		w.overdueAt = at
	}
}

// stopWaiting goes on without the reply to the attempt in flight, unless that has just arrived. If
// another attempt follows, this one stays open.
func (w *clientWorker) stopWaiting(o *clientRequest) {
	attempt := o.attempt.Load()
	rejected := reject.New(raftpb.Code_DEADLINE, attempt.LostOutcome(), "%s has not answered",
		o.to.name())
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
		missed := int64(time.Since(w.stoppedAt)/clientTick) - (w.clock.Ticks() - w.stoppedTick)
		w.discoverAt -= missed
		w.ownCheckAt -= missed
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
		at = min(at, max(o.time.Load(), now+1))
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
	w.client.proposals.onIdle()
	w.refusals = versionRefusals{}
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
