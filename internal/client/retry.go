package client

import (
	"time"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// An attempt ends without a result in one of two ways: a member rejects it, or the worker abandons
// it. Both lead to retryOrFail. Except for abandonAll, the functions here expect the mutex to be
// held.

// onRejected handles the rejection of any attempt. If an older attempt is rejected, the request
// ends only if it is a read and the rejection is final. A write continues, because its current
// attempt may still take effect.
func (w *clientWorker) onRejected(o *clientRequest, r *request.Request, rejected *raftpb.Rejected) {
	if o.state == finished {
		return
	}
	o.recordRejection(rejected)
	if rejected.Outcome == raftpb.Outcome_NOT_APPLIED {
		o.attemptsInDoubt--
	}
	switch {
	case r == o.attempt.request:
		w.retryOrFail(o, rejected)
	case !o.first.IsWrite() && !o.isRetryable(rejected.Code):
		o.fail(nil)
	}
}

// abandonAll abandons the attempts in flight that match. It takes the mutex.
func (w *clientWorker) abandonAll(l *requestList, matches func(*clientRequest) bool) {
	w.client.mu.Lock()
	defer w.client.mu.Unlock()
	for _, o := range l.matching((*clientRequest).awaitsReply) {
		if matches(o) {
			w.abandon(o)
		}
	}
}

// abandon stops waiting for the reply to the attempt in flight, unless that reply is already being
// delivered. If another attempt follows, the abandoned attempt stays open.
func (w *clientWorker) abandon(o *clientRequest) {
	r, to := o.attempt.request, o.attempt.to
	rejected := reject.New(raftpb.Code_DEADLINE, r.LostOutcome(), "%s has not answered", to.Name())
	switch {
	case !o.isRepeatable(to.IsLocal):
		if r.Answered.CompareAndSwap(false, true) {
			w.onRejected(o, r, rejected)
		}
	case !r.Answered.Load():
		o.attempt.keepOpen()
		o.recordRejection(rejected)
		w.retryOrFail(o, rejected)
	}
}

// retryOrFail handles the end of the attempt in flight. It is the one place that repeats requests.
func (w *clientWorker) retryOrFail(o *clientRequest, rejected *raftpb.Rejected) {
	c, code := w.client, rejected.Code
	o.attempt.request = nil
	// One caller's deadline is no sign of an unhealthy member, and another attempt would have no
	// time. Let the context end the request, so that the caller finds its context done.
	if code == raftpb.Code_DEADLINE && o.isAboutToExpire() {
		return
	}
	needsNoPause := w.learnFrom(o, rejected)
	isUnknown := rejected.Outcome != raftpb.Outcome_NOT_APPLIED
	switch {
	case !o.isRetryable(code), isUnknown && !o.isIdempotent(),
		o == w.sessionRequest && !c.commands.awaitsSession():
		o.fail(nil)
		return
	case w.holdsUpOthers(o, code):
		o.fail(errHoldsUpOthers)
		return
	}
	w.traceRetry(o, code)
	switch {
	case o.first.Kind == request.Propose && o.list.prepareRetry(o, code):
	case needsNoPause:
		o.quickRetries++
	default:
		hint := ticksOf(time.Duration(rejected.RetryAfterMs) * time.Millisecond)
		ticks := max(retry.Backoff[int64](1, pauseTicksMax, int(o.pauses)), hint)
		o.pauses = min(o.pauses+1, backoffsMax)
		o.dueAt = c.now() + ticks + int64(w.jitter*float64(ticks+1))
	}
	o.list.setState(o, queued)
}

// learnFrom changes the client's member or session if a rejection calls for that. It reports
// whether the next attempt needs no pause.
func (w *clientWorker) learnFrom(o *clientRequest, rejected *raftpb.Rejected) (needsNoPause bool) {
	w.client.router.PollBy(w.client.now() + routing.PollTicksMin)
	switch rejected.Code {
	case raftpb.Code_UNREACHABLE, raftpb.Code_STOPPED:
		if rejected.Code == raftpb.Code_STOPPED {
			w.suspectDeletion()
		}
		needsNoPause = o.onlyMember() == nil && o.quickRetries < quickRetriesMax
		// A member that has just lost the leader sets RetryAfterMs, and holds the next attempt
		// until there is a new leader. So stay with that member.
		if rejected.RetryAfterMs == 0 || !needsNoPause {
			w.client.router.TryNext(o.attempt.to)
		}
	case raftpb.Code_NOT_LEADER, raftpb.Code_DEADLINE:
		w.client.router.TryNext(o.attempt.to)
	case raftpb.Code_SESSION_EXPIRED: // open a new session, unless that has been done
		if o.attemptsInDoubt == 0 && o.list.session == o.id.Session {
			o.list.session = 0
		}
	}
	return needsNoPause
}

// lastMoment is how much earlier than its context an attempt may time out, because attempts are
// timed in ticks.
const lastMoment = 5 * clientTick

// isAboutToExpire reports whether the context of a request ends within lastMoment.
func (o *clientRequest) isAboutToExpire() bool {
	deadline, ok := o.deadline()
	return ok && o.Context.Done() != nil && !o.mayLeaveLate() && time.Until(deadline) <= lastMoment
}

// recordRejection records a rejection for the request's error. A rejection that only reports an
// unreachable or stopped member does not replace one that explains why the group is not
// bootstrapped yet.
func (o *clientRequest) recordRejection(r *raftpb.Rejected) {
	if o.keepsLastRejection(r) {
		return
	}
	isMissing := r.Code == raftpb.Code_UNREACHABLE || r.Code == raftpb.Code_STOPPED
	if r.Code == raftpb.Code_OUT_OF_ORDER || // an earlier command has the real cause
		isMissing && o.isRetryable(r.Code) && rafterr.IsNotFounded(o.lastRejection) {
		return
	}
	o.lastRejection = r
	concernsAll := isMissing || r.Code == raftpb.Code_NOT_LEADER ||
		r.Code == raftpb.Code_DEADLINE ||
		r.Code == raftpb.Code_OVERLOADED || r.Code == raftpb.Code_TRANSFERRING
	if concernsAll && o.first.Class() == request.Proposals {
		o.list.client.commands.obstacle = r
	}
}

// isRetryable reports whether another attempt can succeed.
func (o *clientRequest) isRetryable(code raftpb.Code) bool {
	if o.first.Batch() != nil {
		return false
	}
	switch code {
	case raftpb.Code_STOPPED:
		return o.onlyMember() == nil && o.list.client.term == 0 || o.first.Kind == request.Ready
	case raftpb.Code_SESSION_EXPIRED:
		return o.list.hasSessions && o.attemptsInDoubt == 0
	case raftpb.Code_NO_SPACE: // an earlier attempt, still open, may have taken the space
		return o.attempt.isLateOneOpen()
	case raftpb.Code_NOT_LEADER, raftpb.Code_OVERLOADED, raftpb.Code_TRANSFERRING,
		raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Code_SUPERSEDED, raftpb.Code_DEADLINE,
		raftpb.Code_OUTCOME_COMPACTED, raftpb.Code_UNREACHABLE,
		raftpb.Code_OUT_OF_ORDER:
		return true
	default:
		return false
	}
}
