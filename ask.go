package raftactor

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/reenter"
)

// Ask is [Value.Propose] for actors. It returns at once. done is called in a later turn of the same
// actor, with the present message and sender in ctx. If the actor has stopped or restarted by then,
// done is not called; the command may be applied nevertheless. The command times out after
// Options.Limits.RequestTimeout. done may be nil.
func (v *Value[S, C, R]) Ask(ctx actor.Context, command C, done func(R, error)) {
	timeout, cancel := context.WithTimeout(context.Background(), v.states.askTimeout)
	finish := reenter.Callback(ctx, cancel, func(reply raft.Result, err error) {
		switch {
		case done == nil:
		case err != nil:
			done(*new(R), v.group.Explain(err))
		default:
			done(decodeResult[R](v.machine.encoding, reply.Data, reply.Detail))
		}
	})
	encoded, err := v.encode(command)
	if err != nil {
		finish(raft.Result{}, fmt.Errorf("raftactor: proposing: %w: %w", raft.ErrNotApplied, err))
		return
	}
	v.starts.after(timeout, func() {
		if err := timeout.Err(); err != nil {
			finish(raft.Result{}, fmt.Errorf("raftactor: proposing: %w: no leader has confirmed "+
				"the start of a subscription: %w", raft.ErrNotApplied, err))
		} else if err := v.client.TryProposeAsync(timeout, encoded, finish); err != nil {
			finish(raft.Result{}, err)
		}
	})
}
