package client

import (
	"fmt"
	"time"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/raftpb"
)

// A requestList contains the requests of one kind, from their call until their caller has the
// outcome. The client's mutex guards it, and its methods expect that mutex to be held.
type requestList struct {
	client *Client
	// countMax and bytesMax limit the admitted requests. A single one may exceed bytesMax.
	countMax, bytesMax int
	// hasSessions is true if the requests are commands in a session.
	hasSessions bool

	oldest, newest *clientRequest
	// firstWaiting is the oldest request without room, or nil. All newer ones wait, too.
	firstWaiting *clientRequest
	// firstQueued is the oldest ordered command that is queued, or nil.
	firstQueued *clientRequest
	// inState counts the requests in each state. queuedOrdered and orderedInFlight count only the
	// ordered commands.
	inState                        [finished + 1]int
	queuedOrdered, orderedInFlight int
	// count and bytes measure the admitted requests. A shared request counts each of its queries.
	count, bytes int
	nextSequence uint64
	// isSending is true while a goroutine runs the loop of sendOrdered.
	isSending bool

	// The remaining fields concern commands.

	// session is the ID of the open session, or zero.
	session uint64
	results resultWindow
	order   commandOrder
	pace    pace
	bursts  *burstState // or nil
	// overload records that commands expire in the queue (shedding.go). It is reset as soon as no
	// ordered command is queued.
	overload overload
	// isHolding is true if, when the last result arrived, the client was holding back a command
	// without a callback to match the group's throughput. Those commands must not time out
	// (timeouts.go).
	isHolding bool
	// hasBacklog is true if the backlog contained a command without a callback when the last result
	// arrived. It has the same effect on timeouts as isHolding.
	hasBacklog bool
	// applied counts the commands that have succeeded, and unreported the failed ones whose errors
	// are on their way to [Failures].
	applied    uint64
	unreported int
	// obstacle is the latest rejection that applies to all commands, such as NOT_LEADER, or nil if a
	// result has arrived since. It is quoted in the errors of queued commands.
	obstacle *raftpb.Rejected
	// progressAt is the time of the last result, or of a later admission into an idle list.
	// advancedAt is the last time at which the oldest command was seen to have a result.
	progressAt, advancedAt int64
	// lastLatency is the latency of the last result. It and hasResult are reset after a period
	// without requests.
	lastLatency time.Duration
	hasResult   bool
}

// add admits a new request. If there is no room, it waits for some with the mutex released, or
// returns an error. After an error, the request is not in the list, and gets no callback.
func (l *requestList) add(o *clientRequest) error {
	hasRoom := l.firstWaiting == nil && l.hasRoom(int(o.bytes))
	switch c := l.client; {
	case c.unusable != nil && o.onlyMember() == nil:
		return o.failure(c.unusable)
	case o.effectiveContext().Err() != nil && (!o.mayLeaveLate() || o.hasTimedOut()):
		return o.failure(l.explainExpiry(o))
	case c.isClosed():
		return o.failure(ErrClosed)
	case !hasRoom && !o.waitsForRoom:
		return o.failure(fmt.Errorf("%w: InFlightMax or InFlightBytesMax reached (%d commands, "+
			"%d bytes): wait for earlier results", raftpb.ErrOverloaded, l.countMax, l.bytesMax))
	}
	l.link(o, nil)
	l.inState[waiting]++
	if hasRoom {
		l.admit(o)
		return nil
	}
	if l.firstWaiting == nil {
		l.firstWaiting = o
	}
	return l.awaitRoom(o)
}

func (l *requestList) awaitRoom(o *clientRequest) error {
	o.waitEnded = make(chan struct{})
	for o.state == waiting {
		ctx := o.effectiveContext() // a closing client may have lifted the timeout meanwhile
		done := ctx.Done()
		if ctx.Err() != nil {
			if !o.mayLeaveLate() {
				o.expire()
				break
			}
			done = nil // the worker decides when its time is over
		}
		l.client.mu.Unlock()
		select {
		case <-o.waitEnded:
		case <-done:
		}
		l.client.mu.Lock()
	}
	if isAdmitted := o.id.Sequence != 0; !isAdmitted {
		return o.err
	}
	return nil
}

func (l *requestList) hasRoom(bytes int) bool {
	return l.count < l.countMax && (l.count == 0 || l.bytes+bytes <= l.bytesMax) &&
		l.hasFreeSequence()
}

func (l *requestList) hasFreeSequence() bool {
	return !l.hasSessions || l.nextSequence-l.lowestSequence() < session.SequencesMax
}

// lowestSequence returns the lowest sequence number of the admitted requests, or nextSequence if
// there are none.
func (l *requestList) lowestSequence() uint64 {
	if l.oldest == l.firstWaiting {
		return l.nextSequence
	}
	return l.oldest.id.Sequence
}

// admit counts a request against the list's limits, assigns its sequence number, and queues it.
func (l *requestList) admit(o *clientRequest) {
	if l.unfinished() == 0 {
		l.progressAt = l.client.now()
	}
	l.count += o.calls()
	l.bytes += int(o.bytes)
	o.id.Sequence = l.nextSequence
	l.nextSequence++
	if l.hasSessions {
		o.id.Session, o.id.Lowest = l.session, l.lowestSequence()
	}
	if o.first.Kind == request.Propose {
		o.Data = session.Draft(o.first.Payload).Encode(o.id)
	}
	if o.isOrdered {
		l.order.add(o)
	}
	l.setState(o, queued)
	l.recordLoad()
}

// admitWaiting admits the waiting requests for which there is room. Their callers send them.
func (l *requestList) admitWaiting() {
	for l.firstWaiting != nil && l.hasRoom(int(l.firstWaiting.bytes)) && !l.client.isClosed() {
		o := l.firstWaiting
		l.firstWaiting = o.newer
		l.admit(o)
		close(o.waitEnded)
	}
}

// renumber gives the next sequence to an unordered command that has had no effect. If it stayed the
// oldest command, it would block all others as soon as the session has no room for more results.
func (l *requestList) renumber(o *clientRequest) {
	l.unlink(o)
	l.link(o, l.firstWaiting)
	o.id = session.CommandID{Sequence: l.nextSequence} // the next attempt encodes it again
	l.nextSequence++
	l.admitWaiting()
}

// setState changes the state of a request, and updates the counts and firstQueued.
func (l *requestList) setState(o *clientRequest, next state) {
	former := o.state
	l.inState[former]--
	l.inState[next]++
	if o.state = next; !o.isOrdered {
		return
	}
	if former == inFlight {
		l.orderedInFlight--
	}
	if next == inFlight {
		l.orderedInFlight++
	}
	switch {
	case next == queued:
		if l.queuedOrdered++; l.firstQueued == nil || o.id.Sequence < l.firstQueued.id.Sequence {
			l.firstQueued = o
		}
	case former == queued:
		if l.queuedOrdered--; l.queuedOrdered == 0 {
			l.firstQueued, l.overload = nil, overload{}
		}
		for l.firstQueued != nil && (!l.firstQueued.isOrdered || l.firstQueued.state != queued) {
			l.firstQueued = l.firstQueued.newer
		}
	}
}

// finish records the outcome of a request: err, or o.reply if err is nil. Every request ends here.
// It reports whether a goroutine awaits the outcome, in which case the caller must send a token to
// o.done.
func (l *requestList) finish(o *clientRequest, err error) (isAwaited bool) {
	former := o.state
	o.err = err
	if err == nil {
		l.recordResult(o)
	} else if l.provesOverload(o, err) {
		l.overload.record(durationOf(l.client.now()), o.waited())
	}
	o.attempt.cancel()
	l.setState(o, finished)
	if former == waiting {
		if l.firstWaiting == o {
			l.firstWaiting = o.newer
		}
		l.remove(o)
		close(o.waitEnded)
		return false
	}
	if o.isOrdered {
		l.order.remove(o, o.id.Sequence)
	}
	switch {
	case o.done != nil:
		l.release(o)
	case o.Done == nil:
		l.client.reportFailure(err)
		l.release(o)
	default: // it counts against the limits until its callback runs
		if o.mayReportFailure() {
			l.unreported++
		}
		l.client.wakeWorker()
	}
	return o.done != nil
}

// recordProgress records that any request has got a result.
func (l *requestList) recordProgress(resultBytes int, now int64) {
	l.applied++
	l.results.record(resultBytes)
	l.obstacle, l.progressAt, l.hasResult = nil, now, true
	l.hasBacklog = l.client.backlog.unawaited.Load() > 0
	next := l.firstQueued
	l.isHolding = next != nil && next.id.Sequence <= l.order.lastUnawaited &&
		(l.isHolding || !next.wasSent())
}

func (l *requestList) recordResult(o *clientRequest) {
	now := l.client.now()
	l.recordProgress(len(o.reply.Result), now)
	// The result of a repeated command may come from any of its attempts, so its latency is not
	// recorded.
	if o.depth > 0 && o.awaitsReply() && o.attemptsInDoubt == 1 {
		l.pace.record(durationOf(o.attempt.sentAt), durationOf(now), int(o.depth))
	}
}

// release frees the room of a finished request, and removes it.
func (l *requestList) release(o *clientRequest) {
	if o.err == nil && o == l.oldest {
		l.advancedAt = l.client.now()
	}
	l.count -= o.calls()
	l.bytes -= int(o.bytes)
	l.remove(o)
}

func (l *requestList) remove(o *clientRequest) {
	l.inState[finished]--
	l.unlink(o)
	l.wakeWorkerIfNeeded()
	l.admitWaiting()
}

// link inserts o before newer, or at the end if newer is nil.
func (l *requestList) link(o, newer *clientRequest) {
	if o.newer = newer; newer == nil {
		o.older, l.newest = l.newest, o
	} else {
		o.older, newer.older = newer.older, o
	}
	if o.older == nil {
		l.oldest = o
	} else {
		o.older.newer = o
	}
}

func (l *requestList) unlink(o *clientRequest) {
	if o.older == nil {
		l.oldest = o.newer
	} else {
		o.older.newer = o.newer
	}
	if o.newer == nil {
		l.newest = o.older
	} else {
		o.newer.older = o.older
	}
	o.older, o.newer = nil, nil // a member may retain o, which must not retain the list
}

// unfinished returns the number of admitted requests without an outcome.
func (l *requestList) unfinished() int { return l.inState[queued] + l.inState[inFlight] }

// matching returns the admitted requests that match, oldest first. It dissolves all bursts.
func (l *requestList) matching(matches func(*clientRequest) bool) (found []*clientRequest) {
	l.dissolveBursts(func(*burst) bool { return true })
	for o := l.oldest; o != l.firstWaiting; o = o.newer {
		if matches(o) {
			found = append(found, o)
		}
	}
	return found
}
