package client

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/askqueue"
	"example.com/raftactor/internal/engine/tracing"
	"example.com/raftactor/internal/platform/reenter"
)

// askTimeout limits the time of [Client.Ask].
const askTimeout = 5 * time.Second

// Ask implements raft.Client.Ask.
func (c *Client) Ask(ctx actor.Context, command []byte, done func(machine.Result, error)) {
	finish, caller := reenter.OrderedCallback(ctx, &c.asks, done)
	c.queue.Ask(ctx.Self(), askqueue.Command{
		Context: tracing.WithMessage(c.askTimeout.Context(), ctx), Data: command,
		Done: finish, Asker: askqueue.AskerOf(caller), HasDefaultTimeout: true,
	})
}
