package raft

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/raftstatus"
)

// Status returns the group's status as a member sees it. It needs no leader.
func (c *Client) Status(ctx context.Context, member *actor.PID) (*Status, error) {
	if member == nil {
		return nil, fmt.Errorf("raft: requesting a status: the PID is nil: %w", ErrNotApplied)
	}
	request := &GetStatus{Details: !raftstatus.IsBrief(ctx)}
	status, err := requestStatus(ctx, c.system, member, request, c.closed)
	if err != nil {
		return nil, fmt.Errorf("raft: requesting the status of %s: %w", member.Id, err)
	}
	return status, nil
}

// requestStatus returns the status of a member.
func requestStatus(
	ctx context.Context, system *actor.ActorSystem, member *actor.PID, request *GetStatus,
	closed <-chan struct{},
) (*Status, error) {
	reply, err := requestInline(ctx, system, member, request, closed)
	if err != nil {
		return nil, err
	}
	status, ok := reply.(*Status)
	if !ok {
		return nil, fmt.Errorf("raft: the reply is a %T, want a Status", reply)
	}
	return status, nil
}

// requestInline sends a request that a member answers without a turn, and returns the reply. It
// repeats the request, because messages can be lost.
func requestInline(
	ctx context.Context, system *actor.ActorSystem, member *actor.PID, request any,
	closed <-chan struct{},
) (any, error) {
	sender, replies, remove := async.NewInbox(system, "status", 1)
	defer remove()
	for lateCount := uint8(0); ; lateCount = min(lateCount+1, 16) {
		system.Root.RequestWithCustomSender(member, request, sender)
		select {
		case reply := <-replies:
			switch m := reply.(type) {
			case *Rejected:
				return nil, m.Err()
			case *actor.DeadLetterResponse:
				return nil, reject.Undelivered(member, m.Target).Err()
			}
			return reply, nil
		case <-time.After(patience(lateCount, 0)):
		case <-closed:
			return nil, ErrClosed
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrNotApplied, ctx.Err())
		}
	}
}
