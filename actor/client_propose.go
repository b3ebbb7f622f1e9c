package raft

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/internal/askqueue"
	"example.com/raftactor/internal/async"
)

// Result is the result of a command, or the answer to a query.
type Result struct {
	// Index is the command's index in the log. For a query it is the index up to which the machine
	// had applied: a query of any member with that as its least index sees at least the same.
	Index Index
	// Term is that of the command.
	Term Term
	// Data is the machine's result. It may be shared, and must not be changed.
	Data []byte
	// Detail is a further part of the result of a raftactor.Value, and otherwise nil.
	Detail []byte
}

// Propose has the machines of all members apply a command, and returns the machine's result. The
// command is copied.
func (c *Client) Propose(ctx context.Context, command []byte) (Result, error) {
	if err := askqueue.Of(c).Err(); err != nil {
		return Result{}, err
	}
	o := &clientRequest{
		first: request.Request{Kind: request.Propose}, inflight: &c.proposals, ctx: ctx,
	}
	return c.run(o, command)
}

// ProposeAsync is Propose without waiting for the result: done is called with the results of
// Propose, exactly once, unless ProposeAsync returns an error. Then nothing was proposed, and done
// is not called.
//
// ProposeAsync waits while InFlightMax proposals are in flight, which slows a fast producer down.
// The command is copied.
//
// The commands are applied in the order of the calls, also if they have to be sent again. A command
// that fails does not stop the later ones, and is never applied after one of them. A command that
// needs an upgrade of the group fails after a second if it holds up another one.
//
// All calls of done come from one goroutine of the client, one at a time, in the order of the
// commands. They must not block, because all answers wait for them: in particular they propose with
// [Client.TryProposeAsync]. A panic in one is logged and otherwise ignored, and runtime.Goexit
// closes the client. When ctx is done, done is called within some 10 ms, even if an earlier command
// is still in flight.
func (c *Client) ProposeAsync(ctx context.Context, command []byte, done func(Result, error)) error {
	return askqueue.Of(c).Send(ctx, command, done, true)
}

// TryProposeAsync is ProposeAsync for callers that must not wait: if there is no room, it returns
// an error that matches [ErrOverloaded]. In a callback, the room of its proposal is free again, but
// a waiting caller may already have it.
func (c *Client) TryProposeAsync(
	ctx context.Context, command []byte, done func(Result, error),
) error {
	return askqueue.Of(c).Send(ctx, command, done, false)
}

// ProposeFuture is ProposeAsync for actors, which continue with ctx.ReenterAfter. The future has a
// [Result], or an error if the proposal failed.
//
// Deprecated: Use [Client.Ask]. Since 2025, actor.Future is an interface, and the result here is a
// pointer to it.
func (c *Client) ProposeFuture(ctx context.Context, command []byte) *actor.Future {
	future := actor.NewFuture(c.system, -1)
	process, _ := c.system.ProcessRegistry.GetLocal(future.PID().Id)
	finish := func(result any) { // which may run the application's code
		async.SendToSubscriber(c.system, future.PID(), process, result)
	}
	err := c.TryProposeAsync(ctx, command, func(result Result, err error) {
		if err != nil {
			finish(err)
			return
		}
		finish(result)
	})
	if err != nil {
		finish(err)
	}
	// NewFuture returns a pointer until 2025, and an interface since.
	if pointer, ok := any(future).(*actor.Future); ok {
		return pointer
	}
	return any(&future).(*actor.Future)
}
