package client

import (
	"cmp"
	"time"

	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
)

// An attempt without a reply may be lost, or only slow, and the client cannot know which. So it
// makes another attempt when its patience ends, but leaves the late one open at its member. The
// first result of any attempt ends the request.
const (
	// patienceMin is the patience with a first attempt. It doubles with each late one, up to
	// patienceMax.
	patienceMin, patienceMax = 2 * time.Second, 32 * time.Second
	// patiencePerByte is added for a command: a second copy of a large one would make a slow link
	// slower.
	patiencePerByte = 10 * time.Microsecond
	// lostAttemptMax is the time after which an attempt counts as lost. It also doubles with each
	// late one, so that some attempt outlasts any commit.
	lostAttemptMax = time.Minute
)

// A lateAttempt is an attempt that is still open, although another one follows it. It is immutable.
type lateAttempt struct {
	request *request.Request
	to      *destination
	sentAt  int64 // by the worker's clock
	earlier *lateAttempt
}

// settled replaces the late attempts of a request that needs no further reply.
var settled = new(lateAttempt)

// patience returns the time for which to wait for a reply, after so many late attempts. usual is
// the time that the last such reply has taken: if all are slow, repetitions only add load.
func patience(lateCount uint8, usual time.Duration) time.Duration {
	return max(async.Backoff(patienceMin, patienceMax, int(lateCount)), 2*usual)
}

// isRepeatable reports whether another attempt follows a late one. The machine executes each
// attempt of a query, so the client repeats none in this actor system, where no message is lost.
func (o *clientRequest) isRepeatable(isLocal bool) bool {
	return o.isIdempotent() && (o.first.IsWrite() || !isLocal)
}

// timeout returns the time for which a member keeps an attempt that begins now. Zero is the
// member's default.
func (o *clientRequest) timeout(isLocal bool) time.Duration {
	limit := time.Duration(0)
	switch {
	case o.isRepeatable(isLocal):
		limit = max(lostAttemptMax<<min(o.lateCount, 10), 2*o.patience())
	case !o.first.IsWrite(), o.first.Kind == request.Snapshot:
		limit = request.TimeoutMax
	}
	// The timeout of a command that no actor awaits may yet be lifted. If its member gave it up,
	// the client would only repeat it.
	if limit != 0 && o.asker.IsGone() {
		return limit
	}
	if deadline, ok := o.deadline(); ok {
		left := max(time.Until(deadline), time.Millisecond)
		if o.mayLeaveLate() {
			left = max(left, askGrace)
		}
		if limit == 0 || left < limit {
			return left
		}
	}
	return limit
}

func (o *clientRequest) patience() time.Duration {
	usual := time.Duration(o.inflight.replyTicks.Load()) * clientTick
	if !o.first.IsWrite() {
		return patience(o.lateCount, usual)
	}
	return patience(o.lateCount, usual) + time.Duration(o.bytes)*patiencePerByte
}

// overdueAt returns the time at which the attempt in flight is late or lost, by the worker's clock.
func (o *clientRequest) overdueAt(attempt *request.Request) int64 {
	wait := cmp.Or(attempt.Timeout, lostAttemptMax)
	wait += wait / 4 // the member's own rejection has the cause
	lostAt := o.time.Load() + int64(wait/clientTick)
	if !o.isRepeatable(o.to.isLocal) {
		return lostAt
	}
	return min(lostAt, o.waitsSince()+int64(o.patience()/clientTick))
}

// waitsSince returns the time from which the attempt in flight has a reason to expect its reply. A
// command is not late while the older ones get their results, because it only waits for its turn.
func (o *clientRequest) waitsSince() int64 {
	if o.first.Kind != request.Propose {
		return o.time.Load()
	}
	return max(o.time.Load(), o.inflight.advancedAt.Load())
}

// keepOpen adds the attempt in flight to the late ones. It reports whether the request still needs
// a reply.
func (o *clientRequest) keepOpen(attempt *request.Request) bool {
	earlier := o.late.Load()
	return earlier != settled &&
		o.late.CompareAndSwap(earlier, &lateAttempt{attempt, o.to, o.time.Load(), earlier})
}

// cancelAttempts has the members drop the attempt in flight, and the late ones.
func (o *clientRequest) cancelAttempts(late *lateAttempt) {
	if attempt := o.attempt.Load(); attempt != nil {
		attempt.Answered.Store(true)
	}
	for ; late != nil && late != settled; late = late.earlier {
		late.request.Answered.Store(true)
	}
}

// hasOpenAttempt reports whether a late attempt may still bring a result.
func (o *clientRequest) hasOpenAttempt() bool {
	for late := o.late.Load(); late != nil && late != settled; late = late.earlier {
		if !late.request.Answered.Load() {
			return true
		}
	}
	return false
}

// recordReplyTime records how long the result of a command has taken. The time of one query says
// nothing about the next.
func (o *clientRequest) recordReplyTime(attempt *request.Request, late *lateAttempt) {
	if !o.inflight.sessions {
		return
	}
	sentAt := o.time.Load()
	for ; late != nil; late = late.earlier {
		if late.request == attempt {
			sentAt = late.sentAt
		}
	}
	took := o.inflight.client.worker.clock.Ticks() - sentAt
	if took != o.inflight.replyTicks.Load() { // most callers then only read the cache line
		o.inflight.replyTicks.Store(took)
	}
}
