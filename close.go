package raftactor

import (
	"context"
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	engineclient "example.com/raftactor/internal/engine/client"
	"example.com/raftactor/internal/platform/reenter"
)

// Poison stops an actor gracefully, and waits for its end. It ends the actor's subscriptions, and
// stops it after the messages in its mailbox and after its callbacks, also those that callbacks
// have asked for. Later messages become dead letters, and a mailbox that drops messages can drop
// the request to stop.
//
// Poison serves an actor without children. It waits neither for children, which stop with the actor
// and lose their callbacks, nor for continuations of ReenterAfter, and it rejects a router. To shut
// a program down, stop accepting requests, wait for the open ones, and then call [Value.Shutdown].
//
// When ctx ends, Poison stops the actor at once, and returns an error. It also returns one if the
// actor fails or stops itself before its last callback. It returns nil if there is no such actor.
//
// Poison blocks, so an actor calls it on another goroutine.
func Poison(ctx context.Context, system *actor.ActorSystem, pid *actor.PID) error {
	if system == nil || pid == nil {
		return errors.New("raftactor: stopping an actor: the actor system or the PID is nil")
	}
	if err := reenter.Poison(ctx, system, pid); err != nil {
		return fmt.Errorf("raftactor: stopping %s: %w", pid.Id, err)
	}
	return nil
}

// Close stops this member. The others continue: if it leads, they elect another leader at once. The
// error is that of ctx, or of the store. If ctx ends first, the member stops in the background.
//
// Close first rejects new commands, and waits for the outcomes of the accepted ones, but not for
// their callbacks. It gives them up after half of the time of ctx, or after 5 s without an applied
// command or without a leader, and then logs their number. The values and clients of an actor
// system spend such a wait only once for the same processes.
//
// If ctx has a deadline and commands are being applied, Options.Limits.RequestTimeout does not end
// the commands of Ask that have no callback, or whose actor has stopped.
//
// A member then rejects the new commands of other senders, too, and answers the accepted ones. That
// takes at most one election timeout, and no time if the member knows that it has no quorum.
func (h *handle) Close(ctx context.Context) error {
	h.self.FinishCommands(ctx, timeoutsFor(ctx))
	return h.self.Close(ctx)
}

// Shutdown is Close, with an error that matches [raft.ErrUnknown] if it has given commands up. It
// also returns an error if a command of Ask has failed since Open, and no callback has got the
// error. Errors of the apply function and commands of a [Leadership] do not count. Even without a
// deadline, it keeps the commands that no caller awaits while the group applies them.
func (h *handle) Shutdown(ctx context.Context) error {
	left := h.self.FinishCommands(ctx, engineclient.LiftTimeouts)
	closeErr := h.self.Close(ctx)
	lost := h.group.Client().Failures().Err()
	if left > 0 {
		unfinished := fmt.Errorf("%w: %d commands are unfinished", raft.ErrUnknown, left)
		lost = errors.Join(unfinished, lost)
	}
	if lost != nil {
		lost = fmt.Errorf("raftactor: shutting %q down: %w", h.Name(), lost)
	}
	return errors.Join(lost, closeErr)
}

// timeoutsFor keeps a call without a deadline within the timeouts of the commands.
func timeoutsFor(ctx context.Context) engineclient.Timeouts {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		return engineclient.LiftTimeouts
	}
	return engineclient.KeepTimeouts
}
