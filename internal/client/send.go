package client

import (
	"cmp"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
)

// beginNew lets the goroutine of a caller make the first attempt, unless the request has to wait.
// That saves a hand-over to the worker. It returns the attempt of an unordered request, or nil. The
// caller sends that attempt after it has released the mutex, and thus need not lock it again.
func (l *requestList) beginNew(o *clientRequest) (*routing.Route, *request.Request) {
	if o.isOrdered {
		l.sendOrdered()
	} else if l.maySend(o) {
		return l.beginAttempt(o)
	}
	l.wakeWorkerIfNeeded()
	return nil, nil
}

// sendQueued sends all requests that need not wait. Only the worker calls it. It returns the time
// at which a pause ends next, or noTime.
func (l *requestList) sendQueued() (dueAt int64) {
	dueAt = noTime
	var due []*clientRequest
search:
	for o, left := l.oldest, l.inState[queued]-l.queuedOrdered; left > 0; o = o.newer {
		if o.state != queued || o.isOrdered {
			continue
		}
		left--
		switch l.reasonToWait(o) {
		case noReason:
			due = append(due, o)
		case paused:
			dueAt = min(dueAt, o.dueAt)
		case sessionFull: // all newer commands would wait, too
			break search
		}
	}
	for _, o := range due {
		if l.maySend(o) { // each attempt releases the mutex
			l.send(o)
		}
	}
	if l.sendOrdered(); l.firstQueued != nil && l.firstQueued.isPaused() {
		dueAt = min(dueAt, l.firstQueued.dueAt)
	}
	return dueAt
}

// maySend reports whether an unordered request is queued, and need not wait.
func (l *requestList) maySend(o *clientRequest) bool {
	return o.state == queued && l.reasonToWait(o) == noReason
}

// sendOrdered sends ordered commands until one has to wait. They must leave in their order, but no
// caller may wait for another. So one goroutine at a time sends them, including those that other
// goroutines add meanwhile.
func (l *requestList) sendOrdered() {
	if l.isSending {
		return
	}
	l.isSending = true
	defer func() { l.isSending = false }()
	for o := l.firstQueued; o != nil; o = l.firstQueued {
		switch l.reasonToWait(o) {
		case noReason:
			l.send(o)
		case tooLate:
			o.fail(l.refusal())
		default:
			return
		}
	}
}

// wakeWorkerIfNeeded wakes the worker if requests are queued, unless they have to wait for the
// results of other requests anyway.
func (l *requestList) wakeWorkerIfNeeded() {
	hasUnordered := l.hasSessions && l.inState[queued] > l.queuedOrdered
	hasOrdered := l.firstQueued != nil && !l.isSending
	if hasUnordered || hasOrdered && !l.reasonToWait(l.firstQueued).endsWithResults() {
		l.client.wakeWorker()
	}
}

// send makes an attempt, and releases the mutex while the attempt leaves. A member that is missing
// or full replies on this goroutine, and a dead letter runs the application's handlers.
func (l *requestList) send(o *clientRequest) {
	to, r := l.beginAttempt(o)
	l.client.mu.Unlock()
	defer l.client.mu.Lock()
	l.client.transmit(to, r)
}

// beginAttempt puts a request in flight, and returns the attempt that has to be sent.
func (l *requestList) beginAttempt(o *clientRequest) (*routing.Route, *request.Request) {
	c, r := l.client, &o.first
	if o.wasSent() { // a member may still be using the previous attempt
		r = &request.Request{
			Kind: r.Kind, Change: r.Change, AllowStale: r.AllowStale, MinIndex: r.MinIndex,
			Purpose: r.Purpose,
		}
	} else {
		o.hasGrace = l.grantsGrace(o)
	}
	to := o.destination()
	l.setState(o, inFlight)
	if r.Kind == request.Propose {
		l.prepareCommand(o, r)
	}
	if r.Batch() == nil {
		r.Responder = o
	}
	r.Payload, r.Timeout = o.Data, o.attemptTimeout(to.IsLocal)
	o.attempt.request, o.attempt.to, o.attempt.sentAt = r, to, c.now()
	o.attemptsInDoubt++
	return to, r
}

// destination returns the member for the next attempt.
func (o *clientRequest) destination() *routing.Route {
	switch c := o.list.client; {
	case o.onlyMember() != nil:
		return c.router.Resolve(o.onlyMember())
	case o.first.AllowStale:
		return c.router.LocalRoute(o.lastRejection.GetCode())
	case o.first.Kind == request.Propose && c.term != 0:
		return c.fenced
	default:
		return c.router.Route()
	}
}

// prepareCommand sets the session, the predecessor, the required term and the version in the
// attempt r of a command.
func (l *requestList) prepareCommand(o *clientRequest, r *request.Request) {
	c, lowest := l.client, l.lowestSequence()
	id := session.CommandID{Session: l.sessionOf(o), Sequence: o.id.Sequence, Lowest: lowest}
	if l.hasSessions && id != o.id {
		encoded, _ := session.Decode(o.Data)
		o.id, o.Data = id, session.NewDraft(encoded.Data).Encode(id)
	}
	if o.isOrdered {
		r.Order = request.Order{
			// The stream is the session, if there is one. The commands of an expired session have
			// no effect, so they must not count as predecessors in a new session.
			Stream: cmp.Or(id.Session, c.stream), Number: id.Sequence, After: o.predecessor(lowest),
		}
		l.order.sent, o.depth = id.Sequence, uint16(l.orderedInFlight)
	}
	if c.term != 0 {
		r.IsFenced, r.Term = true, c.term
	}
	if c.version != nil {
		r.Version, r.HasVersion = *c.version, true
	}
}
