package share

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/observe/tracing"
)

const (
	// aloneMax is the number of concurrent calls up to which each call makes its own request, and
	// so does not wait for any other.
	aloneMax = 4
	// holdMax limits the wait for the previous request, so that a slow route or a failover adds no
	// more delay than that.
	holdMax = time.Millisecond
)

// A Queue collects calls for requests. It is safe for concurrent use once its fields are set.
//
// A Call is a caller's part of the request. An Ask identifies the call of an actor.
type Queue[Call, Ask, Reply any] struct {
	// Send makes the request for some calls, on a goroutine of its own. It returns the zero Reply
	// after a failure. If Send is nil, posted calls share only the goroutine of Deliver.
	Send func(*Request, []Call) Reply
	// Deliver gets the outcome for all posted calls of a request. It may keep the slice and the
	// goroutine. Only [Queue.Post] needs it.
	Deliver func(posted []Posted[Ask], reply Reply, err error)
	// Intercept returns the error with which the test kit fails the call of a goroutine, or nil.
	Intercept func(context.Context) error
	// CallsMax limits the calls of a request. It is zero for no limit, and otherwise above the
	// number of calls that do not share.
	CallsMax int
	// IsEager makes two concurrent calls share already, even traced ones. That pays if the request
	// is the whole cost of a call.
	IsEager bool

	// callers counts the calls between Enter and Exit.
	callers atomic.Int64

	mu sync.Mutex
	// open is the request that further calls join, or nil. Guarded by mu.
	open *round[Call, Ask, Reply]
	// lastLeft and lastStarted are copies of the newest request's channels left and started.
	// Guarded by mu.
	lastLeft, lastStarted chan struct{}
}

// A round is a request with its calls and its reply.
type round[Call, Ask, Reply any] struct {
	Request

	// These fields are guarded by the queue's mu while the request is open.
	calls      []Call
	firstCalls [aloneMax]Call // the storage of calls, until it grows
	posted     []Posted[Ask]
	// postedDeadline is the latest deadline of the posted calls. They have one timeout, and join
	// within holdMax, so it serves for all.
	postedDeadline time.Time
	// isNeeded is true once a call has joined that should share. Only then is Request initialized.
	isNeeded bool
	// earlier is the channel left of the previous request, or nil.
	earlier <-chan struct{}

	// reply is set before done is closed.
	reply Reply
}

// Enter counts a call until Exit, and reports whether it should share a request.
func (q *Queue[Call, Ask, Reply]) Enter(ctx context.Context) bool {
	return q.count() && q.admits(ctx)
}

// Exit ends a call that has entered.
func (q *Queue[Call, Ask, Reply]) Exit() { q.callers.Add(-1) }

// Callers returns the number of calls between Enter and Exit.
func (q *Queue[Call, Ask, Reply]) Callers() int { return int(q.callers.Load()) }

// Share returns the reply to a request that is sent after Share has begun, and the position of the
// call in that request. It returns an error only when ctx is done, or the test kit fails the call.
func (q *Queue[Call, Ask, Reply]) Share(
	ctx context.Context, call Call,
) (reply Reply, position int, err error) {
	r, position, err := q.join(ctx, call)
	if err != nil {
		return reply, 0, err
	}
	if _, err := q.wait(ctx, r, r.done); err != nil {
		return reply, 0, err
	}
	return r.reply, position, nil
}

// ShareUntil is like Share, for a call that gets its own answer. It waits for a value on done,
// which Send must arrange for each call. It returns that value, even if the request is still
// running.
func (q *Queue[Call, Ask, Reply]) ShareUntil(
	ctx context.Context, call Call, done <-chan bool,
) (isAnswered bool, err error) {
	r, _, err := q.join(ctx, call)
	if err != nil {
		return false, err
	}
	return q.wait(ctx, r, done)
}

// Flush sends the open request at once. It returns when the member has received the newest request,
// or when ctx is done. A call that does not share could otherwise overtake earlier calls, which
// would then wait for it. Flush requires that Send calls [Request.MarkStarted].
func (q *Queue[Call, Ask, Reply]) Flush(ctx context.Context) {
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

// count counts a call until Exit, and reports whether enough calls are in progress to share.
func (q *Queue[Call, Ask, Reply]) count() bool {
	callers := q.callers.Add(1)
	return callers > aloneMax || q.IsEager && callers > 1
}

// admits reports whether a call may share. A traced call needs its own request, whose retries
// become the events of its span.
func (q *Queue[Call, Ask, Reply]) admits(ctx context.Context) bool {
	return ctx.Err() == nil && (q.IsEager || !tracing.IsTraced(ctx))
}

// join adds the call of a goroutine, which must then wait for the request.
func (q *Queue[Call, Ask, Reply]) join(
	ctx context.Context, call Call,
) (r *round[Call, Ask, Reply], position int, err error) {
	if err := q.Intercept(ctx); err != nil {
		return nil, 0, err
	}
	deadline, _ := ctx.Deadline()
	q.mu.Lock()
	defer q.mu.Unlock()
	r = q.add(call, deadline, true)
	r.waiting.Add(1)
	return r, len(r.calls) - 1, nil
}

// add appends a call to the open request, and returns that request. deadline is zero if the call
// has none. The caller holds mu.
func (q *Queue[Call, Ask, Reply]) add(
	call Call, deadline time.Time, isNeeded bool,
) *round[Call, Ask, Reply] {
	if q.open == nil {
		q.open = &round[Call, Ask, Reply]{deadline: deadline}
		q.open.calls = q.open.firstCalls[:0]
		go q.serve(q.open)
	}
	r := q.open
	if isNeeded && !r.isNeeded {
		r.init()
		r.isNeeded, r.earlier = true, q.lastLeft
		q.lastLeft, q.lastStarted = r.left, r.started
	}
	r.calls = append(r.calls, call)
	r.extend(deadline)
	if len(r.calls) == q.CallsMax {
		q.sendNow()
	}
	return r
}

// sendNow ends the wait of the open request for the previous one. The caller holds mu.
func (q *Queue[Call, Ask, Reply]) sendNow() {
	close(q.open.due)
	q.open = nil
}

// seal keeps further calls from joining a request. The caller holds mu.
func (q *Queue[Call, Ask, Reply]) seal(r *round[Call, Ask, Reply]) {
	if q.open == r {
		q.open = nil
	}
}

// serve is the goroutine of a request.
func (q *Queue[Call, Ask, Reply]) serve(r *round[Call, Ask, Reply]) {
	q.mu.Lock()
	if !r.isNeeded {
		q.seal(r)
	}
	isNeeded := r.isNeeded
	q.mu.Unlock()
	if isNeeded {
		q.send(r)
	} else {
		q.deliver(r, nil)
	}
}

// send waits for the previous request, and then makes this one.
func (q *Queue[Call, Ask, Reply]) send(r *round[Call, Ask, Reply]) {
	defer close(r.done)
	defer r.cancel()
	if r.earlier != nil {
		select {
		case <-r.earlier:
			runtime.Gosched() // let the previous request's last caller join, too
		case <-r.due:
		case <-time.After(holdMax):
		}
	}
	q.mu.Lock()
	q.seal(r)
	q.mu.Unlock()
	if len(r.posted) > 0 {
		go q.awaitForActors(r)
	}
	r.reply = q.Send(&r.Request, r.calls)
}

// wait returns the value of done, unless ctx ends first. Either way, the caller leaves the request.
func (q *Queue[Call, Ask, Reply]) wait(
	ctx context.Context, r *round[Call, Ask, Reply], done <-chan bool,
) (bool, error) {
	select {
	case value := <-done:
		r.leave()
		return value, nil
	case <-ctx.Done():
		return false, q.abandon(r, ctx.Err())
	}
}

// abandon ends the wait of a caller without a reply, and returns its error. The last caller cancels
// the request.
func (q *Queue[Call, Ask, Reply]) abandon(r *round[Call, Ask, Reply], cause error) error {
	err := r.failure(cause)
	q.mu.Lock()
	defer q.mu.Unlock()
	if isLast := r.leave(); isLast {
		q.seal(r)
		r.cancel()
	}
	return err
}
