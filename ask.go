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
// Options.Limits.RequestTimeout.
func (v *Value[S, C, R]) Ask(ctx actor.Context, command C, done func(R, error)) {
	timeout, cancel := context.WithTimeout(context.Background(), v.states.askTimeout)
	finish := reenter.Callback(ctx, cancel, func(reply raft.Result, err error) {
		switch {
		case done == nil:
		case err != nil:
			done(*new(R), v.member.Explain(err))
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

// AskRead is [Value.Read] for actors. It returns at once, and see is called as by [Value.Ask]: with
// the state, or with nil and an error. The rules of Read apply to see. A [Value.Subscribe] in see
// begins with the first command after this state.
func (v *Value[S, C, R]) AskRead(ctx actor.Context, see func(*S, error)) {
	instance := reenter.Of(ctx)
	timeout, cancel := context.WithTimeout(instance.Life(), v.states.askTimeout)
	finish := reenter.Callback(ctx, cancel, func(fetched stateCopy[S], err error) {
		if err == nil {
			err = v.show(fetched, func(state *S) {
				defer v.reading.Set(instance, &fetched)()
				see(state, nil)
			})
		}
		if err != nil {
			see(nil, err)
		}
	})
	go func() { finish(v.catchUp(timeout)) }()
}
