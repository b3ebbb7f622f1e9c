package raft

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/raftactor/actor/internal/session"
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
	return f.count < f.countMax && (f.count == 0 || f.bytes+int(o.bytes) <= f.bytesMax) &&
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
	f.bytes += int(o.bytes)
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
	f.bytes -= int(o.bytes)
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
