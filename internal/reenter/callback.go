package reenter

import (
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
	if done == nil {
		return nil
	}
	c := &callback[T]{instance: Of(ctx), done: done}
	c.turn = c.instance.awaitFuture(c.call)
	return c.finish
}

// A callback is a function with the outcome that it will get.
type callback[T any] struct {
	instance *Instance
	turn     continuation
	done     func(T, error)
	result   T
	err      error
}

func (c *callback[T]) finish(result T, err error) {
	i := c.instance
	if i.life.Err() != nil { // the turn could become a dead letter in the application's log
		i.system.ProcessRegistry.Remove(c.turn.pid)
		return
	}
	c.result, c.err = result, err
	async.AfterSent(i.system, i.watcher, c.turn.process, c.turn.complete)
}

func (c *callback[T]) call(any, error) {
	if c.instance.isAlive() {
		c.done(c.result, c.err)
	}
}
