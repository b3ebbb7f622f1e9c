package client

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/raftpb"
)

// Status implements raft.Client.Status.
func (c *Client) Status(ctx context.Context, member *actor.PID) (*raftpb.Status, error) {
	return c.status(ctx, member, &raftpb.GetStatus{Details: true})
}

// BriefStatus is Status without the latencies, the events and the last snapshot, which are most of
// its cost.
func (c *Client) BriefStatus(ctx context.Context, member *actor.PID) (*raftpb.Status, error) {
	return c.status(ctx, member, &raftpb.GetStatus{})
}

func (c *Client) status(
	ctx context.Context, member *actor.PID, request *raftpb.GetStatus,
) (*raftpb.Status, error) {
	if member == nil {
		return nil,
			fmt.Errorf("raft: requesting a status: the PID is nil: %w", raftpb.ErrNotApplied)
	}
	status, err := RequestStatus(ctx, c.system, member, request, c.closed)
	if err != nil {
		return nil, fmt.Errorf("raft: requesting the status of %s: %w", member.Id, err)
	}
	return status, nil
}

// RequestStatus returns the status of a member.
func RequestStatus(
	ctx context.Context, system *actor.ActorSystem, member *actor.PID, request *raftpb.GetStatus,
	closed <-chan struct{},
) (*raftpb.Status, error) {
	reply, err := requestInline(ctx, system, member, request, closed)
	if err != nil {
		return nil, err
	}
	status, ok := reply.(*raftpb.Status)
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
	sender, replies, remove := delivery.NewInbox(system, "status", 1)
	defer remove()
	for lateCount := uint8(0); ; lateCount = min(lateCount+1, backoffsMax) {
		delivery.SendByRoot(system, member, &actor.MessageEnvelope{
			Message: request, Sender: sender,
		})
		select {
		case reply := <-replies:
			switch m := reply.(type) {
			case *raftpb.Rejected:
				return nil, m.Err()
			case *actor.DeadLetterResponse:
				return nil, reject.Undelivered(member, m.Target).Err()
			}
			return reply, nil
		case <-time.After(retryTimeout(lateCount, 0)):
		case <-closed:
			return nil, ErrClosed
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", raftpb.ErrNotApplied, ctx.Err())
		}
	}
}
