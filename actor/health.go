package raft

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/observe/raftstatus"
)

// An [*UnhealthyError] may match these errors.
var (
	// ErrNotLive: the member has stopped, or its actor has not run for an election timeout. If a
	// process has no live member, restart it.
	ErrNotLive = errors.New("raft: the member is not live")
	// ErrNotReady: the member cannot serve requests now, or its state is old. A member that is not
	// live is not ready either.
	ErrNotReady = errors.New("raft: the member is not ready")
)

// UnhealthyError lists the problems of a member. It matches [ErrNotLive] or [ErrNotReady] if they
// keep the member from working. It matches neither if all of them are warnings, such as a silent
// voter or a queue that is nearly full.
type UnhealthyError struct {
	Member *actor.PID
	// Problems has at least one element. The error's text omits the problems that other problems
	// have caused.
	Problems []*Problem
}

func (e *UnhealthyError) Error() string {
	details := make([]string, 0, len(e.Problems))
	for _, p := range raftstatus.Causes(e.Problems) {
		details = append(details, p.Detail)
	}
	return fmt.Sprintf("raft: member %s: %s", e.Member.GetId(), strings.Join(details, "; "))
}

// Is matches [ErrNotLive] if a problem makes the member not live, and [ErrNotReady] if a problem
// makes it not ready.
func (e *UnhealthyError) Is(target error) bool {
	s := &Status{Problems: e.Problems}
	return target == ErrNotLive && !raftstatus.IsLive(s) ||
		target == ErrNotReady && !raftstatus.IsReady(s)
}

// Health returns nil if a member has no problems, and otherwise an [*UnhealthyError] that lists
// them. Even a member whose actor hangs replies. If no reply arrives before ctx is done, the error
// matches [ErrNotReady] and the context's error.
//
// Use errors.Is(err, ErrNotLive) for a liveness probe, and errors.Is(err, ErrNotReady) for a
// readiness probe. Let a probe fail several times before it takes effect. A member is not ready
// during an election, and seems to hang for a moment after its process was suspended.
//
// If a member in another actor system cannot be reached, the error matches [ErrNotReady] and
// [ErrUnreachable]. Whether that member is live is unknown.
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
