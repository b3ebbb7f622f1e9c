package client

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
)

// Propose implements raft.Client.Propose.
func (c *Client) Propose(ctx context.Context, command []byte) (machine.Result, error) {
	if err := c.queue.Err(); err != nil {
		return machine.Result{}, err
	}
	o := &clientRequest{
		first: request.Request{Kind: request.Propose}, inflight: &c.proposals, ctx: ctx,
	}
	return c.run(o, command)
}

// ProposeAsync implements raft.Client.ProposeAsync.
func (c *Client) ProposeAsync(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	return c.queue.Send(ctx, command, done, true)
}

// TryProposeAsync implements raft.Client.TryProposeAsync.
func (c *Client) TryProposeAsync(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	return c.queue.Send(ctx, command, done, false)
}

// ProposeFuture implements raft.Client.ProposeFuture.
func (c *Client) ProposeFuture(ctx context.Context, command []byte) *actor.Future {
	future := actor.NewFuture(c.system, -1)
	process, _ := c.system.ProcessRegistry.GetLocal(future.PID().Id)
	finish := func(result any) { // which may run the application's code
		async.SendToSubscriber(c.system, future.PID(), process, result)
	}
	err := c.TryProposeAsync(ctx, command, func(result machine.Result, err error) {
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
