package group

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
)

// Propose sends a command to whichever member leads, and waits for its reply. If the member in this
// process has failed, the error includes that failure.
func (g *Group) Propose(ctx context.Context, command []byte) (raft.Result, error) {
	reply, err := g.client.Propose(ctx, command)
	return reply, g.Explain(err)
}

// Ask is [client.Client.AskFor], with the errors of Propose.
func (g *Group) Ask(sender *actor.PID, c client.Call) {
	if done := c.Done; done != nil { // a nil Done saves the client's worker a wake-up
		c.Done = func(reply raft.Result, err error) { done(reply, g.Explain(err)) }
	}
	g.client.AskFor(sender, c)
}
