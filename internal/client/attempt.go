package client

import (
	"cmp"
	"time"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/request"
)

// An attempt without a reply may be lost, or only slow, and the client cannot know which. So it
// makes another attempt after a retry timeout, but leaves the late one open at its member. The
// first result of any attempt finishes the request.
const (
	// retryTimeoutMin is the retry timeout of a first attempt. It is twice the longest default
	// election timeout, so a silent leader has been replaced by then. It doubles with each late
	// attempt, up to retryTimeoutMax.
	retryTimeoutMin, retryTimeoutMax = 2 * time.Second, 32 * time.Second
	// timePerByte extends the retry timeout of a command by its transfer time on a link of 100 KB/s. A
	// second copy of a large command would make a slow link slower.
	timePerByte = 10 * time.Microsecond
	// lostAttemptMax is the time after which an attempt counts as lost. It also doubles with each late
	// attempt, so that an attempt eventually stays open for long enough, however slow the commit is.
	lostAttemptMax = time.Minute
)

// An attempt is a request to one member.
type attempt struct {
	// request is nil unless the client awaits its reply.
	request *request.Request
	// to is nil before the first attempt.
	to     *routing.Route
	sentAt int64 // by the worker's clock
	// late is the previous attempt, if its reply is overdue but may still arrive.
	late *attempt
}

func (o *clientRequest) wasSent() bool { return o.attempt.to != nil }

func (o *clientRequest) awaitsReply() bool { return o.attempt.request != nil }

// find returns the late attempt whose request is r, or a itself if there is none.
func (a *attempt) find(r *request.Request) *attempt {
	for late := a.late; late != nil; late = late.late {
		if late.request == r {
			return late
		}
	}
	return a
}

// keepOpen adds a copy of the current attempt to the late attempts.
func (a *attempt) keepOpen() {
	late := *a
	a.late = &late
}

// isLateOneOpen reports whether a late attempt may still bring a result.
func (a *attempt) isLateOneOpen() bool {
	for late := a.late; late != nil; late = late.late {
		if !late.request.Answered.Load() {
			return true
		}
	}
	return false
}

// cancel tells the members to drop this attempt and all late attempts.
func (a *attempt) cancel() {
	for each := a; each != nil; each = each.late {
		if r := each.request; r != nil && !r.Answered.Load() {
			r.Answered.Store(true)
		}
	}
	a.request, a.late = nil, nil
}

// retryTimeout returns how long to wait for a reply after lateCount late attempts. usual is how
// long the last comparable reply took: if all replies are slow, retries only add load.
func retryTimeout(lateCount uint8, usual time.Duration) time.Duration {
	return max(retry.Backoff(retryTimeoutMin, retryTimeoutMax, int(lateCount)), 2*usual)
}

func (o *clientRequest) retryTimeout() time.Duration {
	timeout := retryTimeout(o.lateCount, o.list.lastLatency)
	if o.first.IsWrite() {
		timeout += o.transferTime()
	}
	return timeout
}

func (o *clientRequest) transferTime() time.Duration { return time.Duration(o.bytes) * timePerByte }

// isRepeatable reports whether the client makes another attempt when a reply is overdue. It does
// not repeat a query to a member in this actor system: no message is lost there, and the state
// machine would execute each attempt.
func (o *clientRequest) isRepeatable(isLocal bool) bool {
	return o.isIdempotent() && (o.first.IsWrite() || !isLocal)
}

// attemptTimeout returns how long a member should keep an attempt that begins now. Zero means the
// member's default.
func (o *clientRequest) attemptTimeout(isLocal bool) time.Duration {
	limit := time.Duration(0)
	switch {
	case o.isRepeatable(isLocal):
		limit = max(lostAttemptMax<<min(o.lateCount, 10), 2*o.retryTimeout())
	case !o.first.IsWrite(), o.first.Kind == request.Snapshot:
		limit = request.TimeoutMax
	}
	// If no actor waits for the command's outcome, a closing client may still suspend its timeout (see
	// LiftTimeouts), so the attempt ignores the deadline. If the member dropped the attempt, the
	// client would only have to repeat it.
	if limit != 0 && o.Asker.isGone() {
		return limit
	}
	if deadline, ok := o.deadline(); ok {
		left := max(time.Until(deadline), time.Millisecond)
		if o.mayLeaveLate() {
			left = max(left, askTimeout)
		}
		if limit == 0 || left < limit {
			return left
		}
	}
	return limit
}

// overdueAt returns the time at which the attempt in flight is late or lost, by the worker's clock.
func (o *clientRequest) overdueAt() int64 {
	wait := cmp.Or(o.attempt.request.Timeout, lostAttemptMax)
	wait += wait / 4 // let the member's own rejection, which names the cause, arrive first
	lostAt := o.attempt.sentAt + ticksOf(wait)
	if !o.isRepeatable(o.attempt.to.IsLocal) {
		return lostAt
	}
	return min(lostAt, o.waitsSince()+ticksOf(o.retryTimeout()))
}

// waitsSince returns the time from which the wait for the reply to the attempt in flight is
// measured. A command is not late while older commands get their results, because it is only
// waiting for its turn.
func (o *clientRequest) waitsSince() int64 {
	if o.first.Kind != request.Propose {
		return o.attempt.sentAt
	}
	return max(o.attempt.sentAt, o.list.advancedAt)
}
