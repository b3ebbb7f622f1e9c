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

// Poison stops an actor gracefully, and waits until it has stopped. It ends the actor's
// subscriptions. The actor then handles the messages in its mailbox and its pending callbacks,
// including those of requests that a callback makes. Later messages become dead letters.
//
// Use Poison only for an actor without children. Children stop with the actor, and lose their
// callbacks. Poison does not wait for continuations of ReenterAfter either, and it rejects a
// router. To shut a program down, stop accepting requests, wait for the open ones, and then call
// [Value.Shutdown].
//
// When ctx ends, Poison stops the actor at once, and returns an error. It also returns an error if
// the actor fails or stops itself before its last callback. It returns nil if the actor does not
// exist. Poison blocks, so an actor must call it on another goroutine.
//
// # Custom mailboxes
//
// A mailbox that drops messages can drop the request to stop. With a mailbox that does not build on
// one of Proto.Actor's, the actor receives an extra [*actor.Touch], and keeps handling new messages
// until no callback is pending.
func Poison(ctx context.Context, system *actor.ActorSystem, pid *actor.PID) error {
	if system == nil || pid == nil {
		return errors.New("raftactor: stopping an actor: the actor system or the PID is nil")
	}
	if err := reenter.Poison(ctx, system, pid); err != nil {
		return fmt.Errorf("raftactor: stopping %s: %w", pid.Id, err)
	}
	return nil
}

// Close stops this member or client. The other members continue, and if this one leads, they elect
// a new leader at once. To transfer the leadership beforehand, call [Drain].
//
// Close first rejects new commands with [raft.ErrClosed]. It then waits for the outcomes of the
// accepted commands, but not for their callbacks. It gives up after half of the time that ctx
// allows, or after 5 s without an applied command or without a leader. The unfinished commands then
// fail, and those in flight may still be applied. Close only logs their number: call Shutdown
// instead to get an error.
//
// So give ctx twice the time that your commands need. If ctx has a deadline, some commands of Ask
// do not time out after Options.Limits.RequestTimeout while Close waits and the group makes
// progress. These are the commands without a callback, and the commands whose actor has stopped.
//
// Next, a member rejects new commands from other senders, too, and answers the plain [raft.Propose]
// messages that it has accepted. This takes at most one election timeout, and no time if the member
// knows that it has no quorum. Followers keep the rejected commands for the next leader, and the
// values of other processes retry their pending commands, so their callers see no error.
//
// Closing several values whose members are all unreachable takes 5 s in total, not 5 s each, if
// their groups run in the same processes.
//
// Close returns the error of ctx or of the store. If ctx ends first, the member stops in the
// background.
func (h *handle) Close(ctx context.Context) error {
	h.self.FinishCommands(ctx, timeoutsFor(ctx))
	return h.self.Close(ctx)
}

// Shutdown is like Close, but reports lost commands. If it gives up on unfinished commands, its
// error matches [raft.ErrUnknown]. It also returns an error if any command of Ask has failed since
// Open without a callback to receive the failure. Use it to end a fire-and-forget job.
//
// Shutdown does not report errors of the apply function, or earlier failures of Submit or of a
// [Leadership]. Commands without a callback do not time out while Shutdown waits and the group
// makes progress. Close suspends these timeouts only if ctx has a deadline.
func (h *handle) Shutdown(ctx context.Context) error {
	left := h.self.FinishCommands(ctx, engineclient.LiftTimeouts)
	failures := h.group.Client().Failures()
	earlier := failures.Err() // before Close adds the unfinished commands to it
	closeErr := h.self.Close(ctx)
	lost := failures.Err()
	if left > 0 {
		unfinished := fmt.Errorf("%w: %d commands are unfinished", raft.ErrUnknown, left)
		lost = errors.Join(unfinished, earlier)
	}
	if lost != nil {
		lost = fmt.Errorf("raftactor: shutting %q down: %w", h.Name(), lost)
	}
	return errors.Join(lost, closeErr)
}

// timeoutsFor decides whether pending commands keep their own timeouts while Close or Leave waits
// for them. If ctx has no deadline, they do, because nothing else would limit the wait.
func timeoutsFor(ctx context.Context) engineclient.Timeouts {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		return engineclient.LiftTimeouts
	}
	return engineclient.KeepTimeouts
}
