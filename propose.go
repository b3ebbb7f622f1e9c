package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// Propose has all members apply a command, and returns the result. The command is applied at most
// once, however often it has to be sent. An error of the apply function is a [*CommandError]. Any
// other error matches [raft.ErrNotApplied] or [raft.ErrUnknown].
func (v *Value[S, C, R]) Propose(ctx context.Context, command C) (result R, err error) {
	return v.proposer.propose(ctx, command)
}

// Ask is [Value.Propose] for actors. It returns at once. done is called in a later turn of the same
// actor, with the present message and sender in ctx. If the actor has stopped or restarted by then,
// done is not called; the command may be applied nevertheless. The command times out after
// Options.Limits.RequestTimeout. done may be nil. A failure that reaches no callback is logged and
// counted. An error of the apply function is a result, and no such failure.
//
// After a panic of the actor, done waits for the supervisor's decision. [Poison] stops an actor
// after its callbacks.
//
// A burst of commands waits for room, up to Options.InFlightBytesMax. Those that cannot finish in
// time are not sent, and fail with [raft.ErrOverloaded]. A command without a callback is sent if it
// finds room in time. With the default timeout, a command that leaves such a backlog may take half
// a second longer.
//
// The commands have the order of [Value.Submit], and the callbacks of one actor run in the order of
// its calls.
func (v *Value[S, C, R]) Ask(ctx actor.Context, command C, done func(R, error)) {
	v.proposer.ask(ctx, command, done)
}

// A proposer adds the types to the commands of a [Value] or a [Leadership].
type proposer[C, R any] struct {
	to     *value.Proposer
	encode func(C) ([]byte, error)
	decode func(raft.Result, error) (R, error)
}

func (p *proposer[C, R]) propose(ctx context.Context, command C) (R, error) {
	encoded, err := p.encode(command)
	if err != nil {
		return *new(R), p.to.TraceFailure(ctx, err)
	}
	return p.decode(p.to.Propose(ctx, encoded))
}

func (p *proposer[C, R]) ask(ctx actor.Context, command C, done func(R, error)) {
	encoded, err := p.encode(command)
	var finish func(raft.Result, error)
	if done != nil {
		finish = func(reply raft.Result, err error) { done(p.decode(reply, err)) }
	}
	p.to.Ask(ctx, encoded, err, finish)
}
