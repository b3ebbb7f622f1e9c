package main

import (
	"context"
	"errors"
	"sync"
	"time"
)

// errStopped is what waits when its replica stops.
var errStopped = errors.New("the replica has stopped")

// A request is one command in flight, with its waiting caller.
type request struct {
	command []byte
	done    chan error // room for the one answer
}

// An intake is where proposers leave their commands, and wait. Whatever has
// gathered is taken at once, so that a slow round serves all who came
// meanwhile (group commit). Safe for concurrent use; one goroutine takes.
type intake struct {
	mu      sync.Mutex
	waiting []*request // guarded by mu
	wanted  int        // guarded by mu; the number of requests that gather waits for
	stopped bool       // guarded by mu

	wake  chan struct{} // has a token after something was left in an empty intake
	spare sync.Pool     // of *request
}

func newIntake() *intake {
	return &intake{
		wake:  make(chan struct{}, 1),
		spare: sync.Pool{New: func() any { return &request{done: make(chan error, 1)} }},
	}
}

// put leaves a command, and returns its answer.
func (in *intake) put(ctx context.Context, command []byte) error {
	r := in.spare.Get().(*request)
	r.command = command
	in.mu.Lock()
	if in.stopped {
		in.mu.Unlock()
		return errStopped
	}
	in.waiting = append(in.waiting, r)
	isAwaited := len(in.waiting) == max(in.wanted, 1)
	in.mu.Unlock()
	if isAwaited {
		in.rouse()
	}
	select {
	case err := <-r.done:
		r.command = nil
		in.spare.Put(r)
		return err
	case <-ctx.Done():
		return ctx.Err() // the request is still in use: it is not used again
	}
}

// rouse lets the taker look.
func (in *intake) rouse() {
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

// poll takes all that waits, which may be nothing. The slice that was taken
// before is given back.
func (in *intake) poll(before []*request) []*request {
	clear(before)
	in.mu.Lock()
	defer in.mu.Unlock()
	taken := in.waiting
	in.waiting = before[:0]
	return taken
}

// take is poll, but waits until there is something. It returns false when the
// intake is closed.
func (in *intake) take(before []*request) ([]*request, bool) {
	for {
		taken := in.poll(before)
		if len(taken) > 0 {
			return taken, true
		}
		before = taken
		in.mu.Lock()
		stopped := in.stopped
		in.mu.Unlock()
		if stopped {
			return nil, false
		}
		<-in.wake
	}
}

// answerAndGather answers a batch, and waits until its callers are back, or for a time. They then
// share the next batch with the callers that have come meanwhile, as they do in raftactor.
func (in *intake) answerAndGather(batch []*request, err error, limit time.Duration) {
	in.mu.Lock()
	in.wanted = len(in.waiting) + len(batch)
	isAlone := in.wanted == 1
	in.mu.Unlock()
	if answer(batch, err); isAlone {
		return
	}
	late := time.NewTimer(limit)
	defer late.Stop()
	for isLate := false; !in.endGathering(isLate); {
		select {
		case <-in.wake:
		case <-late.C:
			isLate = true
		}
	}
}

// endGathering reports whether the wait of answerAndGather is over.
func (in *intake) endGathering(isLate bool) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if isLate || len(in.waiting) >= in.wanted {
		in.wanted = 0
	}
	return in.wanted == 0
}

// close turns away who waits, and who comes.
func (in *intake) close() {
	in.mu.Lock()
	in.stopped = true
	answer(in.waiting, errStopped)
	in.waiting = nil
	in.mu.Unlock()
	in.rouse()
}

// answer lets all who wait for these go on.
func answer(requests []*request, err error) {
	for _, r := range requests {
		r.done <- err
	}
}
