package raft

import (
	"github.com/asynkron/protoactor-go/actor"
)

// Ask is [Client.Propose] for actors, with a timeout of 5 s. It returns at once. done is called in
// a later turn of the same actor, with the present message and sender in ctx. If the actor has
// stopped or restarted by then, done is not called; the command may be applied nevertheless. After
// a panic, done waits for the supervisor. raftactor.Poison stops an actor after its callbacks.
// done may be nil, and the caller may reuse command at once. A failure that reaches no callback is
// logged and counted.
//
// A burst of commands waits for room, up to [ClientConfig].InFlightBytesMax. Those that
// cannot finish in time are not sent, and fail with [ErrOverloaded]. A command without a callback
// is sent if it finds room in time. A command that leaves such a backlog may take half a second
// longer.
//
// The commands have the order of [Client.ProposeAsync], and the callbacks of one actor run in the
// order of its calls.
func (c *Client) Ask(ctx actor.Context, command []byte, done func(Result, error)) {
	c.internal().Ask(ctx, command, done)
}
