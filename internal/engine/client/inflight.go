package client

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/raftpb"
)

// inflightRequests are the requests of a client that are in flight, in the order of their
// admission. Their number and bytes are limited; further requests wait in FIFO order. Requests are
// numbered from 1 up. In a session, the number is the command's sequence.
type inflightRequests struct {
	client *Client
	// countMax and bytesMax are the limits. A single request may exceed bytesMax. Constant, as is
	// sessions: the requests are commands in a session.
	countMax, bytesMax int
	sessions           bool
	// replyTicks is the time that the last result has taken, or zero after a time without requests.
	replyTicks atomic.Int64
	// advancedAt is the time at which the oldest request has last got its result.
	advancedAt atomic.Int64
	// reporting counts the released commands whose failure is on its way to askqueue.Failures.
	reporting atomic.Int32

	mu sync.Mutex
	// Guarded by mu.

	oldest, newest *clientRequest
	next           uint64 // number
	applied        uint64 // counts the requests that have succeeded
	count, bytes   int
	unresolved     int // counts those without an outcome
	waiting        []*admission
	closed         bool
	// progressAt is the time of the last result, or of a later request that found no other, by the
	// worker's clock. hasResult: there was a result since the client was last idle.
	progressAt int64
	hasResult  bool
	pace       pace
	// queue and obstacle are only for commands. obstacle is the last rejection since the last
	// result that any command would get, or nil. It explains the errors of queued commands.
	queue    sendQueue
	obstacle *raftpb.Rejected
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

// acquire admits a request when there is room. Without wait, it returns [raftpb.ErrOverloaded] if
// there is none.
func (f *inflightRequests) acquire(o *clientRequest, wait bool) error {
	f.mu.Lock()
	switch {
	case f.closed:
		f.mu.Unlock()
		return ErrClosed
	case len(f.waiting) == 0 && f.hasRoom(int(o.bytes)):
		f.admit(o)
		f.mu.Unlock()
		return nil
	case !wait:
		f.mu.Unlock()
		return fmt.Errorf("%w: InFlightMax or InFlightBytesMax reached (%d commands, %d bytes): "+
			"wait for earlier results", raftpb.ErrOverloaded, f.countMax, f.bytesMax)
	}
	a := &admission{request: o, admitted: make(chan struct{})}
	f.waiting = append(f.waiting, a)
	f.mu.Unlock()
	for o.limit().Err() == nil { // a closing client may have lifted it
		select {
		case <-a.admitted:
			return a.err
		case <-o.limit().Done():
		}
	}
	return f.cancel(a, o.ctx.Err())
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

// hasRoom is called with mu held, as are the methods from here to admitWaiting.
func (f *inflightRequests) hasRoom(bytes int) bool {
	return f.count < f.countMax && (f.count == 0 || f.bytes+bytes <= f.bytesMax) &&
		f.hasFreeSequence()
}

func (f *inflightRequests) hasFreeSequence() bool {
	return !f.sessions || f.next-f.lowestSequence() < session.SequencesMax
}

// lowestSequence returns the lowest number in flight.
func (f *inflightRequests) lowestSequence() uint64 {
	if f.oldest == nil {
		return f.next
	}
	return f.oldest.id.Sequence
}

func (f *inflightRequests) admit(o *clientRequest) {
	if f.unresolved++; f.unresolved == 1 {
		f.progressAt = f.client.worker.clock.Ticks()
	}
	f.count += o.calls()
	f.bytes += int(o.bytes)
	f.link(o)
	if f.sessions {
		o.id.Session, o.id.Lowest = f.queue.session, f.lowestSequence()
	}
	if o.isOrdered {
		f.queue.order.add(o)
		f.queue.recordUnawaited(o)
	} else {
		o.skipsQueue = f.queue.isIdle() && f.sessionAllows(o)
	}
}

// link makes a request the newest one, with the next number.
func (f *inflightRequests) link(o *clientRequest) {
	o.id.Sequence = f.next
	f.next++
	if o.older, o.newer = f.newest, nil; o.older == nil {
		f.oldest = o
	} else {
		o.older.newer = o
	}
	f.newest = o
}

func (f *inflightRequests) unlink(o *clientRequest) {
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
}

// renumber gives an unordered command that has had no effect the next number. As the oldest one, it
// would stop all others as soon as the session has no room for further results.
func (f *inflightRequests) renumber(o *clientRequest) {
	if o.hasEnded.Load() { // it may be released
		return
	}
	f.unlink(o)
	f.link(o)
	o.id.Session = 0 // the payload has the former number
	f.admitWaiting()
}

// resolve records, once, the outcome of a request that has ended.
func (f *inflightRequests) resolve(o *clientRequest) {
	if o.isResolved {
		return
	}
	o.isResolved = true
	f.unresolved--
	f.queue.remove(o)
	if o.isOrdered {
		f.queue.order.remove(o)
	}
	if o.err != nil {
		return
	}
	f.applied++
	f.queue.results.record(len(o.reply.Result))
	f.obstacle, f.progressAt, f.hasResult = nil, f.client.worker.clock.Ticks(), true
	if o.older == nil && f.advancedAt.Load() != f.progressAt { // most callers only read
		f.advancedAt.Store(f.progressAt)
	}
	// The result of a repeated command may be that of any attempt, so it measures no latency.
	if o.depth > 0 && o.attempt.Load() != nil && o.inDoubt.Load() == 1 {
		f.pace.record(time.Duration(o.time.Load())*clientTick,
			time.Duration(f.progressAt)*clientTick, int(o.depth))
	}
}

func (f *inflightRequests) admitWaiting() {
	for len(f.waiting) > 0 && f.hasRoom(int(f.waiting[0].request.bytes)) {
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
	f.count -= o.calls()
	f.bytes -= int(o.bytes)
	f.resolve(o)
	f.unlink(o)
	f.admitWaiting()
	f.wakeWorker()
}

// resolveEarly lets later commands go on while a command that has ended waits for its callback.
func (f *inflightRequests) resolveEarly(o *clientRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.resolve(o)
}

func (f *inflightRequests) setObstacle(r *raftpb.Rejected) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.obstacle = r
}

// obstacleOf returns the rejection of another request because of which a command waits, or nil.
func (f *inflightRequests) obstacleOf(o *clientRequest) *raftpb.Rejected {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !o.isQueued {
		return nil
	}
	return f.obstacle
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

// onIdle forgets the recent results, because the next commands may be different ones, and the
// worker's clock may now stand still.
func (f *inflightRequests) onIdle() {
	f.replyTicks.Store(0)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hasResult, f.pace = false, pace{}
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
