package childactor

import (
	"fmt"
	"runtime/debug"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/raftpb"
)

// A Guard reports a panic of an actor to the member. After that, it delivers only Stopping, so
// that the actor can release its resources.
type Guard struct {
	Actor     actor.Actor
	Member    *actor.PID
	hasFailed bool
}

// Receive passes a message to the actor.
func (g *Guard) Receive(ctx actor.Context) {
	returned := false
	defer func() {
		if returned {
			return
		}
		g.hasFailed = true
		if p := recover(); p != nil {
			Fail(ctx, g.Member, fmt.Errorf("raft: panic: %v\n%s", p, debug.Stack()))
			return
		}
		cause := fmt.Errorf("raft: the machine failed to return: %w", async.ErrGoexit)
		Fail(ctx, g.Member, &rafterr.MachineError{Kind: raftpb.Failure_MACHINE, Cause: cause})
	}()
	if _, stopping := ctx.Message().(*actor.Stopping); stopping || !g.hasFailed {
		g.Actor.Receive(ctx)
	}
	returned = true
}

// Fail reports the failure of a child to the member.
func Fail(ctx actor.Context, owner *actor.PID, err error) {
	ctx.Send(owner, &Failed{Err: err})
}

// Failed reports that the state machine or the storage has failed.
type Failed struct{ Err error }
