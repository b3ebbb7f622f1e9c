package raft

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/client"
	"example.com/raftactor/internal/engine/raftstatus"
)

// Errors that an [*UnhealthyError] matches.
var (
	// ErrNotLive: the member has stopped, or has had no turn for an election timeout. If a process
	// has no live member, restart it.
	ErrNotLive = errors.New("raft: the member is not live")
	// ErrNotReady: the member cannot serve requests now, or its state is old. A member that is not
	// live is not ready either.
	ErrNotReady = errors.New("raft: the member is not ready")
)

// UnhealthyError has the problems of a member. It matches [ErrNotLive] and [ErrNotReady] if they
// keep the member from its work. It matches neither if all are warnings, for example that a voter
// is silent, or that a queue is nearly full.
type UnhealthyError struct {
	Member *actor.PID
	// Problems has at least one element. The error's text omits those that are effects of others.
	Problems []*Problem
}

func (e *UnhealthyError) Error() string {
	details := make([]string, 0, len(e.Problems))
	for _, p := range raftstatus.Causes(e.Problems) {
		details = append(details, p.Detail)
	}
	return fmt.Sprintf("raft: member %s: %s", e.Member.GetId(), strings.Join(details, "; "))
}

// Is reports whether a problem is as severe as target.
func (e *UnhealthyError) Is(target error) bool {
	s := &Status{Problems: e.Problems}
	return target == ErrNotLive && !raftstatus.IsLive(s) ||
		target == ErrNotReady && !raftstatus.IsReady(s)
}

// Health returns nil if a member has no problems, and an [*UnhealthyError] with its problems
// otherwise. It needs no turn of the member, so a member that hangs replies, too. Without a reply
// before the context is done, the error matches [ErrNotReady] and the context's error.
//
// For a liveness probe, use errors.Is(err, ErrNotLive), and errors.Is(err, ErrNotReady) for a
// readiness probe. Let both fail several times before they have an effect: a member is not ready
// during an election, and seems to hang for a moment after its process was suspended. A member in
// another actor system that cannot be reached is not ready, and the error matches [ErrUnreachable].
// Whether it is live is unknown then.
func Health(ctx context.Context, system *actor.ActorSystem, member *actor.PID) error {
	if member == nil {
		return stoppedError(nil, "its PID is nil: it was never started")
	}
	status, err := client.RequestStatus(ctx, system, member, &GetStatus{}, nil)
	switch {
	case errors.Is(err, ErrStopped):
		return stoppedError(member, "its actor has stopped, or was never started")
	case err != nil:
		return fmt.Errorf("%w: requesting the status of %s: %w", ErrNotReady, member.GetId(), err)
	case len(status.Problems) > 0:
		return &UnhealthyError{member, status.Problems}
	default:
		return nil
	}
}

func stoppedError(member *actor.PID, detail string) error {
	return &UnhealthyError{member, []*Problem{{Kind: Problem_STOPPED, Detail: detail}}}
}
