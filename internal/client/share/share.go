// Package share lets concurrent reads share requests.
//
// A request costs far more than the answer to a small query. So a call joins the next request,
// which waits until the request before it has its reply. A call never joins a request that was
// sent: the member may have answered it already, and the answer would then lack a command that was
// acknowledged before the call.
//
// The next request also waits until the callers of the previous request have run. Callers that ask
// again at once can then join it. Otherwise the callers would split into two alternating batches,
// which doubles the time of each call.
//
// A shared request belongs to no caller. It lasts for as long as one of its callers waits, and each
// caller leaves at the end of its own context.
//
// Known gaps: while a request waits for the one before, for at most a millisecond, the queries of
// other clients can overtake it. A reply from another process has all answers of its request, so
// each of its callers waits for the slowest.
package share

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/raftpb"
)

const (
	// AloneMax is the number of concurrent calls up to which each call makes its own request, and
	// so does not wait for any other.
	AloneMax = 4
	// holdMax limits the wait for the previous request, so that a slow route or a failover adds no
	// more delay than that.
	holdMax = time.Millisecond
)

// A Queue collects calls for requests. It is safe for concurrent use.
type Queue[Call, Reply any] struct {
	// Send makes the request for some calls, on a goroutine of its own.
	Send func(context.Context, []Call, *Explainer) Reply
	// Start is an alternative to Send, for a queue in which each call receives its own answer instead
	// of a common Reply. It returns as soon as the member has the request. await returns when the
	// request has ended.
	Start func(context.Context, []Call, *Explainer) (await func())
	// CallsMax limits the calls of a request, unless it is zero.
	CallsMax int

	// callers counts the calls between Enter and Exit.
	callers atomic.Int64

	mu sync.Mutex
	// open is the request that further calls join, or nil. lastLeft and lastStarted are copies of the
	// newest request's channels left and started. Guarded by mu.
	open                  *request[Call, Reply]
	lastLeft, lastStarted chan struct{}
}

type request[Call, Reply any] struct {
	// These two are guarded by the queue's mu. deadline is the latest deadline of the callers, or
	// zero if one of them has none.
	calls    []Call
	deadline time.Time

	// waiting counts the callers that wait for the request. The channel left is closed when the last
	// of them has returned.
	waiting    atomic.Int64
	explainer  Explainer
	cancel     context.CancelFunc
	done, left chan struct{}
	// due is closed to send the request without waiting any longer for the previous one. started is
	// closed when Queue.Start has returned, and is nil if the queue uses Send.
	due, started chan struct{}
	// reply is set before done is closed.
	reply Reply
}

// An Explainer makes the error for a caller that leaves a request before its reply.
type Explainer struct {
	explain atomic.Pointer[func(cause error) error]
}

// Set sets the function that makes the error, so that the error can include the request's last
// rejection.
func (e *Explainer) Set(explain func(cause error) error) { e.explain.Store(&explain) }

// A requestContext is the context of a shared request. Its deadline informs the member when it can
// drop the request. But the context is done only when the last caller has left, so that this
// caller's error can include the last rejection, too.
type requestContext struct {
	context.Context
	deadline time.Time
}

func (c requestContext) Deadline() (time.Time, bool) { return c.deadline, !c.deadline.IsZero() }

// Enter counts a call until Exit, and reports whether it should share a request. A traced call
// needs its own request, whose retries become the events of its span.
func (q *Queue[Call, Reply]) Enter(ctx context.Context) bool {
	return q.Count() > AloneMax && ctx.Err() == nil && !tracing.IsTraced(ctx)
}

// Count counts a call until Exit, like Enter, but leaves it to the caller to decide whether to
// share. It returns the number of concurrent calls, including this one.
func (q *Queue[Call, Reply]) Count() int64 { return q.callers.Add(1) }

// Callers returns the number of calls between Enter and Exit.
func (q *Queue[Call, Reply]) Callers() int { return int(q.callers.Load()) }

// Exit ends a call that has entered.
func (q *Queue[Call, Reply]) Exit() { q.callers.Add(-1) }

// Share returns the reply to a request that is sent after Share has begun, and the position of the
// first of calls in that request. The others follow it, and must not exceed CallsMax. It returns an
// error only when ctx is done.
func (q *Queue[Call, Reply]) Share(
	ctx context.Context, calls ...Call,
) (reply Reply, position int, err error) {
	r, position := q.join(ctx, calls...)
	select {
	case <-r.done:
		r.finishCall()
		return r.reply, position, nil
	case <-ctx.Done():
		return reply, 0, q.abandon(r, ctx.Err())
	}
}

// ShareUntil is like Share, for a queue that uses Start. It waits for a value on done, which Start
// must arrange to send for each call. It returns that value, even if the request is still running.
func (q *Queue[Call, Reply]) ShareUntil(
	ctx context.Context, call Call, done <-chan bool,
) (isAnswered bool, err error) {
	r, _ := q.join(ctx, call)
	select {
	case isAnswered = <-done:
		r.finishCall()
		return isAnswered, nil
	case <-ctx.Done():
		return false, q.abandon(r, ctx.Err())
	}
}

// Flush sends the pending shared request at once. It returns when the member has received the
// newest request, or when ctx is done. A call that does not share could otherwise overtake earlier
// calls, which would then wait for it. Flush requires a queue that uses Start.
func (q *Queue[Call, Reply]) Flush(ctx context.Context) {
	q.mu.Lock()
	if q.open != nil {
		q.sendNow()
	}
	started := q.lastStarted
	q.mu.Unlock()
	if started != nil {
		select {
		case <-started:
		case <-ctx.Done():
		}
	}
}

// finishCall ends the wait of a caller whose request was sent.
func (r *request[Call, Reply]) finishCall() {
	if r.waiting.Add(-1) == 0 {
		close(r.left)
	}
}

// abandon ends the wait of a caller without a reply, and returns its error.
func (q *Queue[Call, Reply]) abandon(r *request[Call, Reply], cause error) error {
	defer q.leave(r)
	if explain := r.explainer.explain.Load(); explain != nil {
		return (*explain)(cause)
	}
	return fmt.Errorf("raft: querying: %w: %w", raftpb.ErrNotApplied, cause)
}

func (q *Queue[Call, Reply]) join(
	ctx context.Context, calls ...Call,
) (r *request[Call, Reply], position int) {
	deadline, hasDeadline := ctx.Deadline()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open != nil && q.CallsMax > 0 && len(q.open.calls)+len(calls) > q.CallsMax {
		q.sendNow()
	}
	if q.open == nil {
		q.begin(deadline)
	}
	r = q.open
	r.calls = append(r.calls, calls...)
	r.waiting.Add(1)
	if !hasDeadline {
		r.deadline = time.Time{}
	} else if !r.deadline.IsZero() && deadline.After(r.deadline) {
		r.deadline = deadline
	}
	if len(r.calls) == q.CallsMax {
		q.sendNow()
	}
	return r, len(r.calls) - len(calls)
}

// sendNow ends the wait of the open request for the previous one. The caller holds mu.
func (q *Queue[Call, Reply]) sendNow() {
	close(q.open.due)
	q.open = nil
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
		due: make(chan struct{}), done: make(chan struct{}), left: make(chan struct{}),
	}
	if q.Start != nil {
		q.open.started = make(chan struct{})
	}
	go q.send(ctx, q.open, q.lastLeft)
	q.lastLeft, q.lastStarted = q.open.left, q.open.started
}

// seal keeps further calls from joining a request. The caller holds mu.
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
			runtime.Gosched() // let the previous request's last caller join, too
		case <-r.due:
		case <-time.After(holdMax):
		}
	}
	q.mu.Lock()
	q.seal(r)
	q.mu.Unlock()
	ctx = requestContext{ctx, r.deadline}
	if q.Start == nil {
		r.reply = q.Send(ctx, r.calls, &r.explainer)
		return
	}
	await := q.Start(ctx, r.calls, &r.explainer)
	close(r.started)
	await()
}
