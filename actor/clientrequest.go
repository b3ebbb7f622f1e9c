package raft

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/session"
)

// A clientRequest is one request of a client, from its start to its one outcome. It takes any
// number of attempts, one at a time, and each attempt is a request to a member. The goroutine that
// starts the request makes the first one, and the client's worker makes all others.
//
// If a goroutine waits for the request, the first of these ends it: a successful attempt, the
// context, or the worker. Any other request is ended by the worker.
type clientRequest struct {
	// first is the first attempt. All others ask for the same.
	first    request
	inflight *inflightRequests
	// onlyMember is the only one to ask, or nil.
	onlyMember *actor.PID

	ctx context.Context
	// done gets a token when the request has ended, for the goroutine that waits. If it is nil,
	// callback is called.
	done     chan struct{}
	callback func(Result, error)

	// older and newer are the neighbors in flight. Guarded by inflight.mu.
	older, newer *clientRequest
	// bytes is the size of the command or the question. Constant.
	bytes int

	// The fields from here to err pass from the goroutine that starts the request to the one that
	// answers the attempt, to the worker, and so on. attempt publishes them to the worker's checks.

	// id identifies a command in its session. Every request in flight has a sequence.
	id session.CommandID
	// payload is the encoded command, or the question.
	payload []byte
	to      *destination
	// time is when the attempt was sent, or when the next one is due, by the worker's clock.
	time  int64
	reply reply
	// err is the error of a request that has ended, or nil. An error itself would make the request
	// larger than 384 bytes, which is a size class of the allocator.
	err *error

	// attempt is the one in flight, or nil.
	attempt       atomic.Pointer[request]
	lastRejection atomic.Pointer[Rejected]

	// Small fields stand together, as in a request.

	outcome  atomic.Uint32
	hasEnded atomic.Bool
	// The worker counts pauses, attempts that timed out, and retries without a pause.
	pauses                 int32
	timeouts, quickRetries uint8
}

// Values of clientRequest.outcome.
const (
	// outcomeNotApplied: no attempt had an effect, or will have one.
	outcomeNotApplied uint32 = iota
	// outcomeOpen: an attempt is in flight, and no attempt before it had an effect.
	outcomeOpen
	// outcomeUnknown: an attempt may have had an effect, and its reply is lost.
	outcomeUnknown
)

var _ responder = (*clientRequest)(nil)

// donePool has channels with room for a token, all empty.
var donePool = sync.Pool{New: func() any { return make(chan struct{}, 1) }}

const (
	// attemptMax is the timeout of an attempt that can be repeated. attemptPerByte is added for a
	// command: a second copy of a large one would make a slow link slower. The machine executes
	// each attempt of a query. So a query has no such limit in this actor system, where no message
	// is lost. Elsewhere, each attempt has twice the time of the one before.
	attemptMax     = 2 * time.Second
	attemptPerByte = 10 * time.Microsecond
	// lostAttemptMax is the time after which any other attempt counts as lost.
	lostAttemptMax = time.Minute
)

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*clientRequest) IgnoreDeadLetterLogging() {}

// isIdempotent reports whether the request can be sent again after an attempt of unknown outcome.
// The group applies a command once in a session, and accepts a membership change that was made
// already.
func (o *clientRequest) isIdempotent() bool {
	if o.first.kind == proposeRequest {
		return o.inflight.sessions
	}
	return o.first.kind != transferRequest && o.first.kind != snapshotRequest
}

// needsSession reports whether the request is a command that waits for a session.
func (o *clientRequest) needsSession() bool { return o.inflight.sessions && o.id.Session == 0 }

// encode sets the payload of a proposal. The worker encodes the command again for another session.
func (o *clientRequest) encode(command []byte) {
	switch {
	case o.first.kind != proposeRequest:
	case o.needsSession() || !o.inflight.sessions:
		o.payload = session.EncodeCommand(command)
	default:
		o.payload = session.EncodeSessionCommand(o.id, command)
	}
}

// timeout returns the timeout of an attempt that begins now. Zero is the member's default.
func (o *clientRequest) timeout(isLocal bool) time.Duration {
	limit := time.Duration(0)
	switch isRead := !o.first.isWrite(); {
	case isRead && isLocal, o.first.kind == snapshotRequest:
		limit = timeoutMax
	case isRead:
		limit = attemptMax << min(o.timeouts, 10)
	case o.isIdempotent():
		limit = attemptMax + time.Duration(o.bytes)*attemptPerByte
	}
	if deadline, ok := o.ctx.Deadline(); ok {
		if left := max(time.Until(deadline), time.Millisecond); limit == 0 || left < limit {
			return left
		}
	}
	return limit
}

// newAttempt returns another attempt: a member may still hold the one before.
func (o *clientRequest) newAttempt() *request {
	return &request{
		kind: o.first.kind, change: o.first.change,
		allowStale: o.first.allowStale, minIndex: o.first.minIndex,
	}
}

// send makes an attempt.
func (o *clientRequest) send(attempt *request) {
	c := o.inflight.client
	to := c.route.Load()
	if o.onlyMember != nil {
		to = c.resolve(o.onlyMember)
	}
	attempt.responder, attempt.payload, attempt.timeout = o, o.payload, o.timeout(to.isLocal)
	if c.version != nil && attempt.kind == proposeRequest {
		attempt.version, attempt.hasVersion = *c.version, true
	}
	o.to, o.time = to, c.worker.clock.Load()
	o.outcome.CompareAndSwap(outcomeNotApplied, outcomeOpen)
	o.attempt.Store(attempt) // from now on the worker may end this attempt, and make another one
	if !o.hasEnded.Load() {  // otherwise its error may say that no attempt was made
		to.send(attempt)
	}
}

// onReply implements responder.
func (o *clientRequest) onReply(_ *request, r reply) {
	if r.rejected == nil {
		o.inflight.client.worker.onResult(r.term)
	}
	if r.rejected != nil || o.done == nil {
		if !o.hasEnded.Load() {
			o.reply = r
			o.inflight.client.worker.post(o)
		}
		return
	}
	if o.hasEnded.CompareAndSwap(false, true) {
		o.reply = r
		o.done <- struct{}{}
	}
}

// wait waits for the end, or ends the request when its context is done.
func (o *clientRequest) wait() {
	canceled := o.ctx.Done()
	if canceled == nil {
		<-o.done
		return
	}
	select {
	case <-o.done:
	case <-canceled:
		if !o.end(o.ctx.Err()) {
			<-o.done
		}
	}
}

// end ends the request with an error, and reports whether it had not ended before. The error is
// about cause, or about the last rejection if that is nil. Ended is set before the outcome is read:
// an attempt that begins at the same time is either counted in the outcome, or not sent.
func (o *clientRequest) end(cause error) bool {
	if !o.hasEnded.CompareAndSwap(false, true) {
		return false
	}
	if attempt := o.attempt.Load(); attempt != nil {
		attempt.answered.CompareAndSwap(false, true) // the member drops it
	}
	o.err = new(o.failure(cause))
	return true
}

// result returns the outcome of a request that has ended.
func (o *clientRequest) result() (Result, error) {
	if o.err != nil {
		return Result{}, *o.err
	}
	return Result{Index: o.reply.index, Term: o.reply.term, Data: o.reply.result}, nil
}

func (o *clientRequest) failure(cause error) error {
	outcome, sentinel := Outcome_NOT_APPLIED, ErrNotApplied
	if o.outcome.Load() != outcomeNotApplied && o.first.isWrite() {
		outcome, sentinel = Outcome_UNKNOWN, ErrUnknown
	}
	last := o.lastRejection.Load()
	if last == nil {
		return fmt.Errorf("raft: %s: %w: %w", o.describe(), sentinel, cause)
	}
	last = proto.CloneOf(last)
	last.Outcome = outcome // of all attempts
	rejected := last.Err()
	if cause == nil {
		return fmt.Errorf("raft: %s: %w", o.describe(), rejected)
	}
	return fmt.Errorf("raft: %s: %w; last rejection: %w", o.describe(), cause, rejected)
}

// describe names the operation in errors.
func (o *clientRequest) describe() string {
	return [...]string{
		proposeRequest:     "proposing",
		openSessionRequest: "proposing",
		queryRequest:       "querying",
		readyRequest:       "waiting for a member to be ready",
		changeRequest:      "changing members",
		transferRequest:    "transferring leadership",
		snapshotRequest:    "taking a snapshot",
	}[o.first.kind]
}

// inflightRequests are the requests of a client that are in flight, in the order of their
// admission. Their number and bytes are limited; further requests wait in FIFO order. Requests are
// numbered from 1 up. In a session, the number is the command's sequence.
type inflightRequests struct {
	client *Client
	// countMax and bytesMax are the limits. A single request may exceed bytesMax. Constant, as is
	// sessions: the requests are commands in a session.
	countMax, bytesMax int
	sessions           bool

	mu sync.Mutex
	// Guarded by mu.

	oldest, newest *clientRequest
	next           uint64 // number
	count, bytes   int
	waiting        []*admission
	closed         bool
	// session is that of requests whose first attempt needs no worker, or zero. queued counts the
	// requests that were posted to the worker, and which later ones must not overtake.
	session uint64
	queued  int
}

// An admission is a request that waits for room.
type admission struct {
	request  *clientRequest
	admitted chan struct{} // closed when the request is admitted, or rejected with err
	err      error
}

func newInflightRequests(c *Client, countMax, bytesMax int, sessions bool) inflightRequests {
	return inflightRequests{
		client: c, countMax: countMax, bytesMax: bytesMax, sessions: sessions, next: 1,
	}
}

// acquire admits a request when there is room. Without wait, it returns [ErrOverloaded] if there is
// none.
func (f *inflightRequests) acquire(o *clientRequest, wait bool) error {
	f.mu.Lock()
	switch {
	case f.closed:
		f.mu.Unlock()
		return ErrClosed
	case len(f.waiting) == 0 && f.hasRoom(o):
		f.admit(o)
		f.mu.Unlock()
		return nil
	case !wait:
		f.mu.Unlock()
		return fmt.Errorf("%w: ClientConfig.InFlightMax or InFlightBytesMax reached", ErrOverloaded)
	}
	a := &admission{request: o, admitted: make(chan struct{})}
	f.waiting = append(f.waiting, a)
	f.mu.Unlock()
	select {
	case <-a.admitted:
		return a.err
	case <-o.ctx.Done():
		return f.cancel(a, o.ctx.Err())
	}
}

// cancel ends waiting with an error, unless it has just ended.
func (f *inflightRequests) cancel(a *admission, err error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	k := slices.Index(f.waiting, a)
	if k < 0 {
		return a.err
	}
	f.waiting = slices.Delete(f.waiting, k, k+1)
	f.admitWaiting() // a smaller one may have waited for it
	return err
}

// hasRoom is called with mu held, as are lowest, admit and admitWaiting.
func (f *inflightRequests) hasRoom(o *clientRequest) bool {
	return f.count < f.countMax && (f.count == 0 || f.bytes+o.bytes <= f.bytesMax) &&
		(!f.sessions || f.next-f.lowestSequence() < session.SequencesMax)
}

// lowestSequence returns the lowestSequence number in flight.
func (f *inflightRequests) lowestSequence() uint64 {
	if f.oldest == nil {
		return f.next
	}
	return f.oldest.id.Sequence
}

func (f *inflightRequests) admit(o *clientRequest) {
	o.id.Sequence = f.next
	f.next++
	f.count++
	f.bytes += o.bytes
	if o.older = f.newest; o.older == nil {
		f.oldest = o
	} else {
		o.older.newer = o
	}
	f.newest = o
	switch {
	case !f.sessions:
	case f.session == 0 || f.queued > 0:
		f.queued++
	default:
		o.id.Session, o.id.Lowest = f.session, f.lowestSequence()
	}
}

func (f *inflightRequests) admitWaiting() {
	for len(f.waiting) > 0 && f.hasRoom(f.waiting[0].request) {
		a := f.waiting[0]
		f.waiting[0] = nil
		f.waiting = f.waiting[1:]
		f.admit(a.request)
		close(a.admitted)
	}
}

// release removes a request that has ended.
func (f *inflightRequests) release(o *clientRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.count--
	f.bytes -= o.bytes
	if o.older == nil {
		f.oldest = o.newer
	} else {
		o.older.newer = o.newer
	}
	if o.newer == nil {
		f.newest = o.older
	} else {
		o.newer.older = o.older
	}
	f.admitWaiting()
}

// join gives a command its place in a session.
func (f *inflightRequests) join(o *clientRequest, session uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o.id.Session, o.id.Lowest = session, f.lowestSequence()
}

// setSession sets the session, after the worker has sent that many requests that were queued for
// it.
func (f *inflightRequests) setSession(session uint64, sent int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.session = session
	f.queued -= sent
}

// matching returns the requests that match, in the order of their admission.
func (f *inflightRequests) matching(matches func(*clientRequest) bool) (found []*clientRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for o := f.oldest; o != nil; o = o.newer {
		if matches(o) {
			found = append(found, o)
		}
	}
	return found
}

// isUsed reports whether a request was ever admitted.
func (f *inflightRequests) isUsed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.next > 1
}

func (f *inflightRequests) isEmpty() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count == 0
}

// close rejects the waiting requests and all later ones.
func (f *inflightRequests) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	for _, a := range f.waiting {
		a.err = ErrClosed
		close(a.admitted)
	}
	f.waiting = nil
}
