package raftactor

import (
	"context"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// Submit is [Value.Propose] without the wait for the result, so that one goroutine can have many
// commands in flight. It waits only at Options.InFlightMax or InFlightBytesMax, or while a client's
// subscription fixes its start. The caller may change the command as soon as Submit has returned.
//
// ctx applies until the command has its outcome, which follows within about 10 ms when ctx is done.
//
// The commands of Submit and [Value.Ask] are applied in the order of the calls, also through
// failovers. A command that fails does not stop the later ones, and is never applied after them.
// With Options.OrderPerActor, each actor has its own order, and so has Submit.
func (v *Value[S, C, R]) Submit(ctx context.Context, command C) *Proposal[R] {
	p := &Proposal[R]{decode: v.proposer.decode}
	encoded, err := v.proposer.encode(command)
	v.core.Submit(ctx, &p.core, encoded, err)
	return p
}

// A Proposal is a command of [Value.Submit], with a result of type R. It gets exactly one outcome,
// at the latest when its context is done or its value is closed. A caller that needs no outcome may
// drop it. All methods are safe for concurrent use.
type Proposal[R any] struct {
	core   value.Proposal
	decode func(raft.Result, error) (R, error)
}

// Result waits for the outcome, and returns what [Value.Propose] would have returned. Each call
// returns its own copy of the result.
func (p *Proposal[R]) Result() (result R, err error) { return p.decode(p.core.Wait()) }

// Done returns a channel that is closed when Result no longer waits.
func (p *Proposal[R]) Done() <-chan struct{} { return p.core.Done() }
