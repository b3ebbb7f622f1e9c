package group

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftpb"
)

// CheckStop asks the leader, given by its status, what the group would lack if member id stopped
// now.
func CheckStop(
	ctx context.Context, system *actor.ActorSystem, leader *raft.Status, id uint64,
) (raftpb.StopChecked_Lack, error) {
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	request := &raftpb.CheckStop{Id: id, GroupId: leader.GroupId}
	if deadline, ok := ctx.Deadline(); ok {
		request.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	to := leaderAt(system, memberOf(leader.Group, leader, leader.Id))
	reply, err := to.ask[*raftpb.StopChecked](ctx, request)
	return reply.GetLack(), err
}
