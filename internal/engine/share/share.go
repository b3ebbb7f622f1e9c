// Package share lets concurrent reads share requests.
//
// A request costs far more than the answer to a small query. So a call joins the next request,
// which waits until the request before it has its reply. A call never joins a request that was
// sent: the member may have answered it already, and the answer would then lack a command that was
// acknowledged before the call.
//
// The next request also waits until the callers of the one before have run. Those that ask again at
// once then share it, and do not form a second crowd that doubles the time of each call.
//
// A shared request belongs to no caller. It lasts for as long as one of its callers waits, and each
// caller leaves at the end of its own context.
package share

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/tracing"
	"example.com/raftactor/raftpb"
)

const (
	// aloneMax is the number of concurrent calls that do not share, and so wait for no other.
	aloneMax = 4
	// holdMax limits the wait for the request before, so a long route or a failover adds no more.
	holdMax = time.Millisecond
)

// A Queue collects calls for requests. It is safe for concurrent use.
type Queue[Call, Reply any] struct {
	// Send makes the request for some calls, on a goroutine of its own.
	Send func(context.Context, []Call, *Explainer) Reply
	// CallsMax limits the calls of a request, unless it is zero.
	CallsMax int

	// callers counts the calls between Enter and Exit.
	callers atomic.Int64

	mu sync.Mutex
	// open takes further calls, or is nil. lastLeft is that of the newest request. Guarded by mu.
	open     *request[Call, Reply]
	lastLeft chan struct{}
}

type request[Call, Reply any] struct {
	// These two are guarded by the queue's mu. deadline is the latest of the callers, or zero if
	// one of them has none.
	calls    []Call
	deadline time.Time

	// waiting counts the callers. left is closed after the last one.
	waiting          atomic.Int64
	explainer        Explainer
	cancel           context.CancelFunc
	full, done, left chan struct{}
	// reply is set before done is closed.
	reply Reply
}

// An Explainer makes the error for a caller that leaves a request before its reply.
type Explainer struct {
	explain atomic.Pointer[func(cause error) error]
}

// Set lets a function make the error, which knows the request's last rejection.
func (e *Explainer) Set(explain func(cause error) error) { e.explain.Store(&explain) }

// A requestContext has the time at which a member can drop a request. It is done only when the last
// caller has left, so that the error of that caller has the last rejection, too.
type requestContext struct {
	context.Context
	deadline time.Time
}

func (c requestContext) Deadline() (time.Time, bool) { return c.deadline, !c.deadline.IsZero() }

// Enter counts a call until Exit, and reports whether it should share a request. A traced call
// needs its own, whose retries are the events of its span. So does a call whose fate the test kit
// chooses.
func (q *Queue[Call, Reply]) Enter(ctx context.Context) bool {
	return q.Count() > aloneMax && ctx.Err() == nil && !tracing.IsTraced(ctx) &&
		persystem.CallerOf(ctx) == persystem.OtherCaller
}

// Count is Enter for a caller that decides by itself. It returns the number of calls with this one.
func (q *Queue[Call, Reply]) Count() int64 { return q.callers.Add(1) }

// Callers returns the number of calls between Enter and Exit.
func (q *Queue[Call, Reply]) Callers() int { return int(q.callers.Load()) }

// Exit ends a call that has entered.
func (q *Queue[Call, Reply]) Exit() { q.callers.Add(-1) }

// Share returns the reply to a request that is sent after this call has begun, and the position of
// the call in that request. It returns an error only when ctx is done.
func (q *Queue[Call, Reply]) Share(
	ctx context.Context, call Call,
) (reply Reply, position int, err error) {
	r, position := q.join(ctx, call)
	select {
	case <-r.done:
		if r.waiting.Add(-1) == 0 {
			close(r.left)
		}
		return r.reply, position, nil
	case <-ctx.Done():
	}
	defer q.leave(r)
	if explain := r.explainer.explain.Load(); explain != nil {
		return reply, 0, (*explain)(ctx.Err())
	}
	return reply, 0, fmt.Errorf("raft: querying: %w: %w", raftpb.ErrNotApplied, ctx.Err())
}

func (q *Queue[Call, Reply]) join(
	ctx context.Context, call Call,
) (r *request[Call, Reply], position int) {
	deadline, hasDeadline := ctx.Deadline()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open == nil {
		q.begin(deadline)
	}
	r = q.open
	r.calls = append(r.calls, call)
	r.waiting.Add(1)
	if !hasDeadline {
		r.deadline = time.Time{}
	} else if !r.deadline.IsZero() && deadline.After(r.deadline) {
		r.deadline = deadline
	}
	if len(r.calls) == q.CallsMax {
		q.seal(r)
		close(r.full)
	}
	return r, len(r.calls) - 1
}

func (q *Queue[Call, Reply]) leave(r *request[Call, Reply]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if r.waiting.Add(-1) == 0 {
		q.seal(r)
		r.cancel()
		close(r.left)
	}
}

// begin opens a request. The caller holds mu.
func (q *Queue[Call, Reply]) begin(deadline time.Time) {
	ctx, cancel := context.WithCancel(context.Background())
	q.open = &request[Call, Reply]{
		deadline: deadline, cancel: cancel,
		full: make(chan struct{}), done: make(chan struct{}), left: make(chan struct{}),
	}
	go q.send(ctx, q.open, q.lastLeft)
	q.lastLeft = q.open.left
}

// seal lets no further call join a request. The caller holds mu.
func (q *Queue[Call, Reply]) seal(r *request[Call, Reply]) {
	if q.open == r {
		q.open = nil
	}
}

func (q *Queue[Call, Reply]) send(
	ctx context.Context, r *request[Call, Reply], earlier <-chan struct{},
) {
	defer close(r.done)
	defer r.cancel()
	if earlier != nil {
		select {
		case <-earlier:
			runtime.Gosched() // its last caller can join, too
		case <-r.full:
		case <-time.After(holdMax):
		}
	}
	q.mu.Lock()
	q.seal(r)
	q.mu.Unlock()
	r.reply = q.Send(requestContext{ctx, r.deadline}, r.calls, &r.explainer)
}
