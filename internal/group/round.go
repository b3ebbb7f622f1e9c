package group

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A Reply is the status of a member, or the reason why there is none.
type Reply struct {
	Member *actor.PID
	Status *raft.Status
	Err    error
}

// A round tracks the requests of one call of a [Survey] method. That call's goroutine owns it.
type round struct {
	ctx context.Context
	ask Ask
	// requests are in the order in which they were made.
	requests []*request
	arrivals chan arrival
	// since is the time from which a patience is counted: the arrival of the first status, or the
	// start of the latest request after that. It is zero until the first status arrives.
	since time.Time
}

// A request is one request for a member's status. While it is open, its Reply has neither a status
// nor an error.
type request struct {
	Reply
	isOpen bool
	cancel context.CancelFunc
}

type arrival struct {
	*request
	status *raft.Status
	err    error
}

func newRound(ctx context.Context, ask Ask) *round {
	return &round{ctx: ctx, ask: ask, arrivals: make(chan arrival)}
}

// add records a status that the caller has already.
func (r *round) add(member *actor.PID, status *raft.Status) {
	r.requests = append(r.requests, &request{Member: member, Status: status})
	r.since = time.Now()
}

// start asks members at the same time.
func (r *round) start(members ...*actor.PID) {
	for _, member := range members {
		ctx, cancel := context.WithCancel(r.ctx)
		q := &request{Member: member, isOpen: true, cancel: cancel}
		r.requests = append(r.requests, q)
		if !r.since.IsZero() {
			r.since = time.Now()
		}
		go func() {
			defer cancel()
			status, err := r.ask(ctx, member)
			r.arrivals <- arrival{q, status, err}
		}()
	}
}

// askAhead asks one member before any other, and waits for its reply for at most headStart. It
// leaves at least half of the context's time for the other members. No request may be open.
func (r *round) askAhead(member *actor.PID, headStart time.Duration) *request {
	if deadline, ok := r.ctx.Deadline(); ok {
		headStart = min(headStart, time.Until(deadline)/2)
	}
	r.start(member)
	r.nextBefore(time.After(headStart))
	return r.find(member)
}

// follow asks each of the members that has not been asked yet, unless the context is done.
func (r *round) follow(members ...*actor.PID) {
	for _, member := range members {
		if r.find(member) == nil && r.ctx.Err() == nil {
			r.start(member)
		}
	}
}

// repeat sends a new request to each member whose latest request returned a status.
func (r *round) repeat() {
	r.since = time.Now() // even if no member is asked
	for _, q := range r.requests {
		if q.Status != nil && r.find(q.Member) == q && r.ctx.Err() == nil {
			r.start(q.Member)
		}
	}
}

// find returns the latest request to a member, or nil.
func (r *round) find(member *actor.PID) *request {
	for _, q := range slices.Backward(r.requests) {
		if q.Member.Equal(member) {
			return q
		}
	}
	return nil
}

func isAnyOpen(requests []*request) bool {
	return slices.ContainsFunc(requests, func(q *request) bool { return q.isOpen })
}

// next waits for a request to end, and returns it. It returns nil if none is open, or when patience
// has passed since r.since. A patience of zero means no limit.
func (r *round) next(patience time.Duration) *request {
	if patience == 0 || r.since.IsZero() {
		return r.nextBefore(nil)
	}
	return r.nextBefore(time.After(time.Until(r.since.Add(patience))))
}

func (r *round) nextBefore(timeout <-chan time.Time) *request {
	if !isAnyOpen(r.requests) {
		return nil
	}
	select {
	case <-timeout:
		return nil
	case a := <-r.arrivals:
		a.isOpen, a.Err = false, a.err
		if a.err == nil {
			a.Status = a.status
		}
		if a.Status != nil && r.since.IsZero() {
			r.since = time.Now()
		}
		return a.request
	}
}

// finish waits for the open requests, and cancels those that outlast the patience.
func (r *round) finish(patience time.Duration) {
	for r.next(patience) != nil {
	}
	r.stop()
}

// stop cancels the open requests, and waits until they have returned.
func (r *round) stop() {
	for _, q := range r.requests {
		if q.isOpen {
			q.cancel()
		}
	}
	for r.next(0) != nil {
	}
}
