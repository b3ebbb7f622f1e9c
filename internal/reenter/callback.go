package reenter

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
)

// Callback returns a function that has done called in a later turn of the actor, unless the
// instance has ended by then. Call finish exactly once, on any goroutine. It does not block, and
// the turns follow in the order of the calls. If done is nil, so is finish.
//
// Each callback has a future, because only ReenterAfter can give a later turn the present message
// and its sender.
func Callback[T any](ctx actor.Context, done func(T, error)) (finish func(T, error)) {
	return OrderedCallback(ctx, nil, done)
}

// An Order identifies, by its address, a series of requests whose callbacks keep their order.
type Order struct{ _ byte }

// OrderedCallback is [Callback] for a request of a series. Its turn also follows the turns of the
// actor's earlier requests in that series, even if it has failed before they have their outcomes.
func OrderedCallback[T any](
	ctx actor.Context, order *Order, done func(T, error),
) (finish func(T, error)) {
	if done == nil {
		return nil
	}
	i := Of(ctx)
	c := &callback[T]{turn: turn{instance: i}, order: order, done: done}
	c.future = i.awaitFuture(c.call)
	c.awaited.Store(1)
	if order != nil {
		c.follow(i.lastTurns[order])
		i.lastTurns[order] = &c.turn
	}
	return c.finish
}

// A callback is a function with the outcome that it will get.
type callback[T any] struct {
	turn
	order  *Order
	done   func(T, error)
	result T
	err    error
}

func (c *callback[T]) finish(result T, err error) {
	c.result, c.err = result, err
	c.release()
}

func (c *callback[T]) call(any, error) {
	if last := c.instance.lastTurns; last[c.order] == &c.turn {
		delete(last, c.order)
	}
	if c.instance.isAlive() {
		c.done(c.result, c.err)
	}
}

// A turn of an actor waits for an outcome, and maybe for an earlier turn to be scheduled.
type turn struct {
	instance *Instance
	future   continuation
	// awaited counts the calls of release that are still to come.
	awaited atomic.Int32
	// next is the turn that follows this one, or nil. It is this turn itself once that is
	// scheduled.
	next atomic.Pointer[turn]
}

// follow has a new turn wait for an earlier one, unless that is nil or scheduled.
func (t *turn) follow(earlier *turn) {
	t.awaited.Add(1)
	if earlier == nil || !earlier.next.CompareAndSwap(nil, t) {
		t.awaited.Add(-1)
	}
}

// release schedules the turn if it waits for nothing else, and then the turns that follow it.
func (t *turn) release() {
	for t != nil && t.awaited.Add(-1) == 0 {
		if i := t.instance; i.life.Err() == nil {
			async.AfterSent(i.system, i.watcher, t.future.process, t.future.complete)
		} else { // the turn could become a dead letter in the application's log
			i.system.ProcessRegistry.Remove(t.future.pid)
		}
		t = t.next.Swap(t)
	}
}
