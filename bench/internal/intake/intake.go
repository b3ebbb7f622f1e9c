package intake

import (
	"context"
	"errors"
	"sync"
	"time"
)

// errStopped is what waits when its replica stops.
var errStopped = errors.New("the replica has stopped")

// A Request is one command in flight, with its waiting caller.
type Request struct {
	Command []byte
	done    chan error // room for the one answer
}

// A Queue is where proposers leave their commands, and wait. Whatever has
// gathered is taken at once, so that a slow round serves all who came
// meanwhile (group commit). Safe for concurrent use; one goroutine takes.
type Queue struct {
	mu      sync.Mutex
	waiting []*Request // guarded by mu
	wanted  int        // guarded by mu; the number of requests that gather waits for
	stopped bool       // guarded by mu

	// Wake has a token after a request was left in an empty queue. The taker may replace the
	// channel before the first request, to wait for several queues at once.
	Wake  chan struct{}
	spare sync.Pool // of *request
}

// New returns an empty queue.
func New() *Queue {
	return &Queue{
		Wake:  make(chan struct{}, 1),
		spare: sync.Pool{New: func() any { return &Request{done: make(chan error, 1)} }},
	}
}

// Put leaves a command, and returns its answer.
func (in *Queue) Put(ctx context.Context, command []byte) error {
	r := in.spare.Get().(*Request)
	r.Command = command
	in.mu.Lock()
	if in.stopped {
		in.mu.Unlock()
		return errStopped
	}
	in.waiting = append(in.waiting, r)
	isAwaited := len(in.waiting) == max(in.wanted, 1)
	in.mu.Unlock()
	if isAwaited {
		in.Rouse()
	}
	select {
	case err := <-r.done:
		r.Command = nil
		in.spare.Put(r)
		return err
	case <-ctx.Done():
		return ctx.Err() // the request is still in use: it is not used again
	}
}

// Rouse lets the taker look.
func (in *Queue) Rouse() {
	select {
	case in.Wake <- struct{}{}:
	default:
	}
}

// Poll takes all that waits, which may be nothing. The slice that was taken
// before is given back.
func (in *Queue) Poll(before []*Request) []*Request {
	clear(before)
	in.mu.Lock()
	defer in.mu.Unlock()
	taken := in.waiting
	in.waiting = before[:0]
	return taken
}

// Take is poll, but waits until there is something. It returns false when the
// intake is closed.
func (in *Queue) Take(before []*Request) ([]*Request, bool) {
	for {
		taken := in.Poll(before)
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
		<-in.Wake
	}
}

// AnswerAndGather answers a batch, and waits until its callers are back, or for a time. They then
// share the next batch with the callers that have come meanwhile, as they do in raftactor.
func (in *Queue) AnswerAndGather(batch []*Request, err error, limit time.Duration) {
	in.mu.Lock()
	in.wanted = len(in.waiting) + len(batch)
	isAlone := in.wanted == 1
	in.mu.Unlock()
	if Answer(batch, err); isAlone {
		return
	}
	late := time.NewTimer(limit)
	defer late.Stop()
	for isLate := false; !in.endGathering(isLate); {
		select {
		case <-in.Wake:
		case <-late.C:
			isLate = true
		}
	}
}

// endGathering reports whether the wait of AnswerAndGather is over.
func (in *Queue) endGathering(isLate bool) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if isLate || len(in.waiting) >= in.wanted {
		in.wanted = 0
	}
	return in.wanted == 0
}

// Close turns away who waits, and who comes.
func (in *Queue) Close() {
	in.mu.Lock()
	in.stopped = true
	Answer(in.waiting, errStopped)
	in.waiting = nil
	in.mu.Unlock()
	in.Rouse()
}

// Answer lets all who wait for these go on.
func Answer(requests []*Request, err error) {
	for _, r := range requests {
		r.done <- err
	}
}
