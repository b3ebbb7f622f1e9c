package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// Propose replicates a command, and returns the result of the apply function. It works on any
// member or client. It blocks, so actors use [Value.Ask].
//
// Propose retries until ctx is done, so set a deadline: without a quorum, it would wait forever.
// The group deduplicates these retries, and applies the command at most once. [raft.Client]
// describes their timing. A call has one of four outcomes:
//
//   - The error is nil. A quorum has stored the command, and it was applied.
//   - The error is a [*CommandError]. The command was applied. Either the apply function returned
//     this error, or it succeeded and its result could not be encoded. In the second case, the text
//     begins with "the result cannot be encoded".
//   - The error matches [raft.ErrNotApplied]. The command had no effect, and never will.
//   - The error matches [raft.ErrUnknown]. The command may have been applied, or may be applied
//     later. If you propose it again, both commands may be applied.
//
// Concurrent calls may be applied in any order, and do not wait for an earlier [Value.Submit].
func (v *Value[S, C, R]) Propose(ctx context.Context, command C) (result R, err error) {
	return v.proposer.propose(ctx, command)
}

// Ask is [Value.Propose] for actors. It returns at once. done runs in a later turn of the same
// actor. Within done, ctx.Message and ctx.Sender are the same as when you called Ask. The command
// times out after Options.Limits.RequestTimeout.
//
// The commands share the order of [Value.Submit]. The callbacks of one actor run in the order of
// its calls, including callbacks with an error.
//
// done may be nil, which is faster. A failure that reaches no callback is logged, at most once a
// second, and counted in the metric raftactor.client.unhandled_failures. Errors from the apply
// function are neither logged nor counted.
//
// Unlike the messages of a subscription, a callback does not restart the actor's receive timeout.
//
// # Supervision
//
// If the actor stops or restarts, its pending callbacks are dropped, and their commands are applied
// or time out as usual. [Poison] stops an actor after its callbacks. An actor of PropsFromFunc
// keeps its callbacks if it restarts only because a sibling has failed.
//
// After a panic, the actor gets no callbacks until its supervisor resumes it. They then continue in
// order, within 64 ms.
//
// The library has to notice an actor's panic to hold its callbacks back. It does with Proto.Actor's
// own mailboxes, even if your mailbox wraps one in a field of the type [actor.Mailbox]. With any
// other mailbox, it notices only the panics in its own callbacks and messages, after which the
// actor gets an [*actor.Touch]. After other panics, callbacks continue until the supervisor
// decides.
//
// # Bursts and pacing
//
// An actor cannot block, so a burst of commands waits in a queue of up to Options.InFlightBytesMax.
// A command that times out in flight would have an unknown outcome. The value therefore measures
// how fast results arrive, and holds back a command that would miss its deadline. That command
// fails with [raft.ErrOverloaded], and has no effect. Options.NoPacing turns this off.
//
// With the default timeout, a burst can use nearly all of its 5 s. A command that leaves the queue
// just before its timeout may wait up to half a second more for its result. A RequestTimeout that
// you set is never exceeded, and pacing keeps a part of it in reserve.
//
// If an overload lasts, the value rejects the commands that have waited for half of their timeout,
// and serves the newer ones. If an outage lasts, one command at a time probes the group. The older
// commands in the queue then fail with [context.DeadlineExceeded] before their timeout, without
// effect.
//
// Pacing never rejects a command without a callback, because no caller could retry it. A command
// without a callback does not time out while the group applies commands, unless it is still waiting
// for a slot within InFlightMax. Once the group has begun to apply a backlog of these commands, the
// backlog also survives an outage, and may grow to InFlightMax meanwhile. Later commands of Ask and
// Submit wait behind the backlog. Those with a callback fail if the backlog outlasts their timeout.
func (v *Value[S, C, R]) Ask(ctx actor.Context, command C, done func(R, error)) {
	v.proposer.ask(ctx, command, done)
}

// A proposer encodes the commands and decodes the results of a [Value] or a [Leadership].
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
