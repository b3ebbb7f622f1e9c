package reenter

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
)

// Only ReenterAfter can give a later turn the present message and its sender, and it needs a
// future. That is a third of the cost of an Ask in memory. But the outcomes of requests that begin
// together usually arrive together, so consecutive callbacks share a future. The first outcome
// completes it, and each of the callbacks gets its turn. One that is not due yet then waits for a
// future of its own.

// sharersMax limits the callbacks that share a future.
const sharersMax = 16

// Callback returns a function that has done called in a later turn of the actor, unless the
// instance has ended by then. Call finish exactly once, on any goroutine. It does not block, and
// the calls of done follow in the order of those of finish. If done is nil, so is finish.
func Callback[T any](ctx actor.Context, done func(T, error)) (finish func(T, error)) {
	if done == nil {
		return nil
	}
	c := &callback[T]{waiter: waiter{instance: Of(ctx)}, done: done}
	c.joinShared().await(c.turn)
	return c.finish
}

// A callback is a function with the outcome that it will get.
type callback[T any] struct {
	waiter
	done   func(T, error)
	result T
	err    error
}

func (c *callback[T]) finish(result T, err error) {
	c.result, c.err = result, err
	c.enqueue()
}

func (c *callback[T]) turn(any, error) {
	switch {
	case !c.instance.isAlive():
	case c.dequeue():
		c.done(c.result, c.err)
	default:
		c.awaitAlone(c.turn)
	}
}

// A callbackQueue keeps the callbacks of an instance in the order of their outcomes.
type callbackQueue struct {
	mu sync.Mutex
	// Guarded by mu, as are the fields of the waiters and signals that change.

	// finished counts the outcomes, and called those that their functions have got.
	finished, called uint64
	// shared is the signal for the next callbacks, or nil.
	shared *signal
}

// A signal is a future for which callbacks wait.
type signal struct {
	continuation
	// await has a function called in a turn after the completion, with the present message.
	await    func(turn func(any, error))
	sharers  int
	isRaised bool
}

func (i *Instance) newSignal() *signal {
	future := actor.NewFuture(i.system, -1)
	process, _ := i.system.ProcessRegistry.GetLocal(future.PID().Id)
	return &signal{
		continuation: continuation{future.PID(), process},
		await:        func(turn func(any, error)) { i.ctx.ReenterAfter(future, turn) },
	}
}

// raise completes the future, without running a turn on this goroutine.
func (i *Instance) raise(s *signal) {
	if i.life.Err() != nil { // the turns could become dead letters in the application's log
		i.system.ProcessRegistry.Remove(s.pid)
	} else {
		async.AfterSent(i.system, i.watcher, s.process, s.complete)
	}
}

// A waiter is the place of a callback in the queue of its instance.
type waiter struct {
	instance *Instance
	signal   *signal
	// number is that of the outcome in the queue, or zero until there is one.
	number uint64
}

// joinShared returns the first signal of the waiter.
func (w *waiter) joinShared() *signal {
	q := &w.instance.callbacks
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.shared == nil {
		q.shared = w.instance.newSignal()
	}
	w.signal = q.shared
	if w.signal.sharers++; w.signal.sharers == sharersMax {
		q.shared = nil
	}
	return w.signal
}

// enqueue records that the outcome has arrived. Any goroutine may call it.
func (w *waiter) enqueue() {
	q := &w.instance.callbacks
	q.mu.Lock()
	q.finished++
	s, wasRaised := w.signal, w.signal.isRaised
	w.number, s.isRaised = q.finished, true
	if q.shared == s {
		q.shared = nil
	}
	q.mu.Unlock()
	if !wasRaised {
		w.instance.raise(s)
	}
}

// dequeue reports whether the waiter has the next outcome, which then counts as delivered.
func (w *waiter) dequeue() bool {
	q := &w.instance.callbacks
	q.mu.Lock()
	defer q.mu.Unlock()
	if w.number != q.called+1 {
		return false
	}
	q.called++
	return true
}

// awaitAlone asks for another turn: after the outcome, and after the turns for earlier outcomes.
func (w *waiter) awaitAlone(turn func(any, error)) {
	q, s := &w.instance.callbacks, w.instance.newSignal()
	s.await(turn)
	q.mu.Lock()
	hasOutcome := w.number != 0
	w.signal = s
	q.mu.Unlock()
	if hasOutcome {
		w.instance.raise(s)
	}
}
