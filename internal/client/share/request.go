package share

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"example.com/raftactor/raftpb"
)

// A Request is the context of a shared request. Its deadline informs the member when it can drop
// the request. But the context is done only when the last caller has left, so that this caller's
// error can include the last rejection, too.
type Request struct {
	context.Context
	cancel context.CancelFunc
	// deadline is the latest deadline of the callers, or zero if one of them has none. Guarded by
	// the queue's mu while the request is open.
	deadline time.Time
	explain  atomic.Pointer[func(cause error) error]
	// waiting counts the goroutines that wait for the request.
	waiting atomic.Int64

	// due is closed to send the request without waiting any longer for the previous one, started
	// when the member has the request, and left when the last waiting goroutine has left.
	due, started, left chan struct{}
	// done is closed when Queue.Send has returned. It carries no value.
	done chan bool
}

func (r *Request) init() {
	r.Context, r.cancel = context.WithCancel(context.Background())
	r.due, r.started, r.left = make(chan struct{}), make(chan struct{}), make(chan struct{})
	r.done = make(chan bool)
}

// Deadline implements [context.Context].
func (r *Request) Deadline() (time.Time, bool) { return r.deadline, !r.deadline.IsZero() }

// ExplainWith sets the function that makes the error for a caller that leaves before the reply, so
// that the error can include the request's last rejection.
func (r *Request) ExplainWith(explain func(cause error) error) { r.explain.Store(&explain) }

// MarkStarted records that the member has the request, for [Queue.Flush]. Call it at most once.
func (r *Request) MarkStarted() { close(r.started) }

// extend makes the request last until a caller's deadline, which is zero if the caller has none.
func (r *Request) extend(deadline time.Time) {
	if deadline.IsZero() || !r.deadline.IsZero() && deadline.After(r.deadline) {
		r.deadline = deadline
	}
}

// leave ends the wait of a goroutine, and reports whether it was the last.
func (r *Request) leave() bool {
	isLast := r.waiting.Add(-1) == 0
	if isLast {
		close(r.left)
	}
	return isLast
}

// failure returns the error for a caller that leaves before the reply.
func (r *Request) failure(cause error) error {
	if explain := r.explain.Load(); explain != nil {
		return (*explain)(cause)
	}
	return fmt.Errorf("raft: querying: %w: %w", raftpb.ErrNotApplied, cause)
}
