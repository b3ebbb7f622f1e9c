package group

import (
	"context"
	"sync"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftpb"
)

// FindsTombstone reports whether the process of any of members, or of any contact, has the group's
// tombstone.
func (g *Group) FindsTombstone(
	ctx context.Context, groupID uint64, members []*raft.MemberInfo,
) bool {
	incarnations := map[string]uint64{} // by address
	for _, contact := range g.contacts {
		incarnations[contact.Address] = 0
	}
	for _, other := range members {
		incarnations[other.Address] = other.Incarnation
	}
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	var questions sync.WaitGroup
	var isFound atomic.Bool
	for address, incarnation := range incarnations {
		if groupID == 0 && incarnation == 0 {
			continue
		}
		questions.Go(func() {
			if g.hasTombstone(ctx, address, groupID, incarnation) {
				isFound.Store(true)
				cancel()
			}
		})
	}
	questions.Wait()
	return isFound.Load()
}

// hasTombstone reports whether the process at an address confirms the deletion of its member.
func (g *Group) hasTombstone(
	ctx context.Context, address string, groupID, incarnation uint64,
) bool {
	reply, _ := agentAt(g.system, g.routes.To(address)).ask[*raftpb.Deletion](ctx,
		&raftpb.GetDeletion{Group: g.cfg.Name, GroupId: groupID, Incarnation: incarnation})
	return reply.GetDeleted()
}
