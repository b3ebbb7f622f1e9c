package raft

import (
	"github.com/asynkron/protoactor-go/actor"
)

// Ask is [Client.Propose] for actors, with a timeout of 5 s. It returns at once, and the caller may
// reuse command. done runs in a later turn of the same actor, and ctx.Message and ctx.Sender are
// then the same as when you called Ask. done may be nil. A failure that reaches no callback is
// logged and counted.
//
// The commands share the order of [Client.ProposeAsync], and the callbacks of one actor run in the
// order of its calls. During an upgrade, a command that waits for a newer version blocks the whole
// client, so give each actor its own client if that matters.
//
// If the actor stops or restarts, its pending callbacks are dropped, although their commands may be
// applied. After a panic, the callbacks wait until the supervisor resumes the actor.
// raftactor.Poison stops an actor after its callbacks.
//
// A burst of commands waits in a queue of up to [ClientConfig].InFlightBytesMax. A command that
// cannot finish in time is not sent, and fails with [ErrOverloaded]. A command that leaves the
// queue just before its timeout waits up to half a second more for its result. A command without a
// callback is never rejected for lack of time, and does not time out while the group applies
// commands.
func (c *Client) Ask(ctx actor.Context, command []byte, done func(Result, error)) {
	c.internal().Ask(ctx, command, done)
}
