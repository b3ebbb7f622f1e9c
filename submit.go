package raftactor

import (
	"context"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// Submit is like [Value.Propose], but does not wait for the result, so one goroutine can have many
// commands in flight. It blocks only at the limits Options.InFlightMax and InFlightBytesMax, or
// while a client's subscription starts. The caller may change the command as soon as Submit
// returns. For an endless stream, pass the proposals through a channel to a goroutine that reads
// their results.
//
// ctx applies until the command has its outcome, so do not cancel it when Submit returns. When ctx
// is done, the outcome follows within about 10 ms. If ctx has a deadline, a command that would miss
// it is not sent, and fails with [raft.ErrOverloaded]. In an outage, it fails with
// [context.DeadlineExceeded] instead. Options.NoPacing turns this off.
//
// The commands of Submit and [Value.Ask] are applied in the order of the calls, even across a
// failover. A command that fails does not stop the later ones, and is never applied after them.
// With Options.OrderPerActor, each actor has its own order, and so does Submit.
func (v *Value[S, C, R]) Submit(ctx context.Context, command C) *Proposal[R] {
	p := &Proposal[R]{decode: v.proposer.decode}
	encoded, err := v.proposer.encode(command)
	v.core.Submit(ctx, &p.core, encoded, err)
	return p
}

// A Proposal is a command of [Value.Submit], with a result of type R. It gets exactly one outcome,
// at the latest when its context is done or its value is closed. A caller that does not need the
// outcome may drop the Proposal. All methods are safe for concurrent use.
type Proposal[R any] struct {
	core   value.Proposal
	decode func(raft.Result, error) (R, error)
}

// Result waits for the outcome, and returns what [Value.Propose] would have returned. Each call
// returns its own copy of the result.
func (p *Proposal[R]) Result() (result R, err error) { return p.decode(p.core.Wait()) }

// Done returns a channel that is closed when Result no longer waits.
func (p *Proposal[R]) Done() <-chan struct{} { return p.core.Done() }
