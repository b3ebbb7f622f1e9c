package raftcluster

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// The debts of a grain are the requests that it has begun, and that neither it nor a child has
// answered or forwarded to another actor. All methods are safe for concurrent use.
type debts struct {
	mu   sync.Mutex
	open []debt
}

// A debt ends at the caller's deadline, because some requests are never answered.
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

// remove has no effect for the caller of another grain. The callers in a process of 0.3 differ
// only in their RequestId.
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

// unwatched returns the callers that it has not returned before.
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

// cancel ends the debts of a caller that no longer waits. Its PID may lack the request's number.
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
