package hosting

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
)

// unansweredRequests lists the requests that a grain has begun to handle, and that neither it nor a
// child has answered or forwarded to another actor. A moving grain waits for them before it stops.
// All methods are safe for concurrent use.
type unansweredRequests struct {
	mu   sync.Mutex
	open []unansweredRequest
}

// An unansweredRequest expires at the caller's deadline, because a grain may never answer.
type unansweredRequest struct {
	caller    *actor.PID
	deadline  clock.Instant
	isWatched bool
}

func (u *unansweredRequests) add(caller *actor.PID, deadline clock.Instant) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.open) > 0 && len(u.open) == cap(u.open) {
		u.prune()
		u.open = slices.Grow(u.open, len(u.open)) // so that pruning stays rare
	}
	u.open = append(u.open, unansweredRequest{caller: caller, deadline: deadline})
}

// remove records that a caller's request was answered. It does nothing if the caller is not waiting
// for this grain.
func (u *unansweredRequests) remove(caller *actor.PID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i, open := range slices.Backward(u.open) {
		if open.caller.RequestId == caller.RequestId && open.caller.Id == caller.Id {
			last := len(u.open) - 1
			u.open[i], u.open[last] = u.open[last], unansweredRequest{}
			u.open = u.open[:last]
			return
		}
	}
}

// unwatched returns the callers that no earlier call has returned, so that the gate watches each
// caller once.
func (u *unansweredRequests) unwatched() (callers []*actor.PID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i := range u.open {
		if open := &u.open[i]; !open.isWatched {
			open.isWatched, callers = true, append(callers, open.caller)
		}
	}
	return callers
}

// cancel expires the requests of a caller that no longer waits. It ignores RequestId, which the
// caller's PID may lack.
func (u *unansweredRequests) cancel(caller *actor.PID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i := range u.open {
		if u.open[i].caller.Id == caller.Id {
			u.open[i].deadline = 0
		}
	}
}

// isAnyDue reports whether a caller still waits.
func (u *unansweredRequests) isAnyDue() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.prune()
	return len(u.open) > 0
}

func (u *unansweredRequests) prune() {
	at := clock.Now()
	u.open = slices.DeleteFunc(u.open, func(r unansweredRequest) bool { return r.deadline <= at })
}
