package client

import (
	"slices"
	"time"

	"example.com/raftactor/internal/engine/rafterr"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// sendDue makes the attempts that are due, and opens a session if a command needs one.
func (w *clientWorker) sendDue() {
	now := w.clock.Ticks()
	w.paused = slices.DeleteFunc(w.paused, func(o *clientRequest) bool {
		switch {
		case o.hasEnded.Load():
			return true
		case o.time.Load() > now:
			return false
		}
		w.retry(o)
		return true
	})
	f := &w.client.proposals
	f.flush()
	for o := f.nextTooLate(); o != nil && o.end(errTooLate); o = f.nextTooLate() {
		w.complete(o)
		f.flush()
	}
	if f.awaitsSession() {
		w.openSession()
	}
}

// retry makes another attempt, for a command at the end of the turn.
func (w *clientWorker) retry(o *clientRequest) {
	if o.first.Kind == request.Propose {
		o.inflight.enqueue(o)
	} else {
		o.send(o.newAttempt())
	}
}

// onRejected handles the rejection of any attempt. That of a late one matters only if it is the
// final answer to a read: for a write, the attempt in flight may still have an effect.
func (w *clientWorker) onRejected(
	o *clientRequest, attempt *request.Request, rejected *raftpb.Rejected,
) {
	o.noteRejection(rejected)
	if rejected.Outcome == raftpb.Outcome_NOT_APPLIED {
		o.inDoubt.Add(-1)
	}
	switch {
	case attempt == o.attempt.Load():
		w.retryOrEnd(o, rejected)
	case !o.first.IsWrite() && !o.isRetryable(rejected.Code):
		w.end(o, nil)
	}
}

// retryOrEnd sends a request again after the attempt in flight, or ends it.
func (w *clientWorker) retryOrEnd(o *clientRequest, rejected *raftpb.Rejected) {
	isUnknown := rejected.Outcome != raftpb.Outcome_NOT_APPLIED
	o.attempt.Store(nil)
	// The deadline of one caller is no sign of a sick member, and another attempt would have no
	// time. The context ends the request, so that its caller finds the context done.
	if rejected.Code == raftpb.Code_DEADLINE && o.isAboutToExpire() {
		return
	}
	w.discoverAt = min(w.discoverAt, w.clock.Ticks()+discoverTicksMin)
	if rejected.Code == raftpb.Code_STOPPED {
		w.suspectDeletion()
	}
	retryNow := false
	switch rejected.Code {
	case raftpb.Code_UNREACHABLE, raftpb.Code_STOPPED:
		retryNow = o.onlyMember() == nil && o.quickRetries < quickRetriesMax
		// A member that has just lost the leader names a pause, and holds the next attempt until
		// there is another leader.
		if rejected.RetryAfterMs == 0 || !retryNow {
			w.tryNextMember(o.to)
		}
	case raftpb.Code_NOT_LEADER, raftpb.Code_DEADLINE:
		w.tryNextMember(o.to)
	case raftpb.Code_SESSION_EXPIRED:
		if o.inDoubt.Load() == 0 {
			o.inflight.dropSession(o.id.Session)
		}
	}
	switch {
	case !o.isRetryable(rejected.Code), isUnknown && !o.isIdempotent(),
		o == w.sessionRequest && !w.client.proposals.awaitsSession():
		w.end(o, nil)
		return
	case w.holdsUpOthers(o, rejected.Code):
		w.end(o, errHoldsUpOthers)
		return
	}
	w.traceRetry(o, rejected.Code)
	switch {
	case o.first.Kind == request.Propose && o.inflight.takeBack(o, rejected.Code):
		w.retry(o)
	case retryNow:
		o.quickRetries++
		w.retry(o)
	default:
		hint := int64(time.Duration(rejected.RetryAfterMs) * time.Millisecond / clientTick)
		ticks := max(async.Backoff[int64](1, pauseTicksMax, int(o.pauses)), hint)
		o.pauses = min(o.pauses+1, 16)
		o.time.Store(w.clock.Ticks() + ticks + int64(w.jitter*float64(ticks+1)))
		w.paused = append(w.paused, o)
	}
}

// lastMoment covers the time by which an attempt, which counts ticks, ends before its context.
const lastMoment = 5 * clientTick

// isAboutToExpire reports whether the context of a request ends within a moment.
func (o *clientRequest) isAboutToExpire() bool {
	deadline, ok := o.deadline()
	return ok && o.ctx.Done() != nil && !o.mayLeaveLate() && time.Until(deadline) <= lastMoment
}

// noteRejection records a rejection for the request's error. That of a missing member does not
// replace one that names the missing founders, and the remedy.
func (o *clientRequest) noteRejection(r *raftpb.Rejected) {
	if o.knowsBetterThan(r) {
		return
	}
	isMissing := r.Code == raftpb.Code_UNREACHABLE || r.Code == raftpb.Code_STOPPED
	if r.Code == raftpb.Code_OUT_OF_ORDER || // the cause is that of an earlier command
		isMissing && o.isRetryable(r.Code) && rafterr.IsNotFounded(o.lastRejection.Load()) {
		return
	}
	o.lastRejection.Store(r)
	concernsAll := isMissing || r.Code == raftpb.Code_NOT_LEADER ||
		r.Code == raftpb.Code_DEADLINE ||
		r.Code == raftpb.Code_OVERLOADED || r.Code == raftpb.Code_TRANSFERRING
	if concernsAll && o.first.Class() == request.Proposals {
		o.inflight.client.proposals.setObstacle(r)
	}
}

// isRetryable reports whether another attempt can succeed.
func (o *clientRequest) isRetryable(code raftpb.Code) bool {
	if o.first.Batch() != nil {
		return false
	}
	switch code {
	case raftpb.Code_STOPPED:
		return o.onlyMember() == nil && o.inflight.client.term == 0 || o.first.Kind == request.Ready
	case raftpb.Code_SESSION_EXPIRED:
		return o.inflight.sessions && o.inDoubt.Load() == 0
	case raftpb.Code_NO_SPACE: // a late attempt may have got the last room
		return o.hasOpenAttempt()
	case raftpb.Code_NOT_LEADER, raftpb.Code_OVERLOADED, raftpb.Code_TRANSFERRING,
		raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Code_SUPERSEDED, raftpb.Code_DEADLINE,
		raftpb.Code_OUTCOME_COMPACTED, raftpb.Code_UNREACHABLE,
		raftpb.Code_OUT_OF_ORDER:
		return true
	default:
		return false
	}
}
