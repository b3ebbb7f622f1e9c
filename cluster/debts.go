package raftcluster

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// debts are a grain's unanswered requests: the grain has begun to handle them, and neither it nor a
// child has replied or forwarded them to another actor. A moving grain waits for them before it
// stops. All methods are safe for concurrent use.
type debts struct {
	mu   sync.Mutex
	open []debt
}

// A debt is one unanswered request. It expires at the caller's deadline, because a grain may never
// answer.
type debt struct {
	caller    *actor.PID
	deadline  instant
	isWatched bool
}

func (d *debts) add(caller *actor.PID, deadline instant) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.open) > 0 && len(d.open) == cap(d.open) {
		d.prune()
		d.open = slices.Grow(d.open, len(d.open)) // so that pruning stays rare
	}
	d.open = append(d.open, debt{caller: caller, deadline: deadline})
}

// remove records that a caller's request was answered. It does nothing if the caller is not waiting
// for this grain. It also compares RequestId, because all callers in a process of release 0.3 share
// one PID.
func (d *debts) remove(caller *actor.PID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, open := range slices.Backward(d.open) {
		if open.caller.RequestId == caller.RequestId && open.caller.Id == caller.Id {
			last := len(d.open) - 1
			d.open[i], d.open[last] = d.open[last], debt{}
			d.open = d.open[:last]
			return
		}
	}
}

// unwatched returns the callers that no earlier call has returned, so that the gate watches each
// caller once.
func (d *debts) unwatched() (callers []*actor.PID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.open {
		if open := &d.open[i]; !open.isWatched {
			open.isWatched, callers = true, append(callers, open.caller)
		}
	}
	return callers
}

// cancel expires the debts of a caller that no longer waits. It ignores RequestId, which the
// caller's PID may lack.
func (d *debts) cancel(caller *actor.PID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.open {
		if d.open[i].caller.Id == caller.Id {
			d.open[i].deadline = 0
		}
	}
}

// isAnyDue reports whether a caller still waits.
func (d *debts) isAnyDue() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.prune()
	return len(d.open) > 0
}

func (d *debts) prune() {
	at := now()
	d.open = slices.DeleteFunc(d.open, func(open debt) bool { return open.deadline <= at })
}
