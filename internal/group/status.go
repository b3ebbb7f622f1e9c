package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// Status returns the group's status as a member that gets the requests sees it. It prefers one that
// knows a leader.
func (g *Group) Status(ctx context.Context) (*raft.Status, error) {
	status, err := firstStatus(ctx, g.client, g.entries)
	if failure := g.Err(); err != nil && failure != nil {
		err = fmt.Errorf("%w: the member has failed: %w", raft.ErrStopped, failure)
	}
	return status, err
}

// Health returns the health of the leader. Without one, the error matches [raft.ErrNotReady]. Other
// members may be down: the requests find their way around them.
func (g *Group) Health(ctx context.Context) error {
	ctx = raftstatus.Brief(ctx)
	leader, err := firstStatus(ctx, g.client, g.client.Members())
	if err == nil {
		leader, err = g.FindLeader(ctx, leader)
	}
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", raft.ErrNotReady, err)
	case len(leader.Problems) > 0:
		return &raft.UnhealthyError{Member: g.Peer(leader, leader.Id), Problems: leader.Problems}
	}
	return nil
}

// StatusOf returns the status of another member of the same group.
func (g *Group) StatusOf(
	ctx context.Context, own *raft.Status, member *actor.PID,
) (*raft.Status, error) {
	s, err := g.client.Status(ctx, member)
	if err == nil && s.GroupId != own.GroupId && s.GroupId != 0 && own.GroupId != 0 {
		return nil, fmt.Errorf("raftactor: %s has another group of this name", member.Address)
	}
	return s, err
}

// LeaderStatus returns the group's status as the leader sees it.
func (g *Group) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	own, err := g.Status(ctx)
	if err != nil {
		return nil, err
	}
	return g.FindLeader(ctx, own)
}

// MemberStatus returns the group's status as another member sees it.
func (g *Group) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	status, err := g.Status(ctx)
	if err != nil || status.Id == id {
		return status, err
	}
	return g.StatusOf(ctx, status, g.Peer(status, id))
}

// Peer returns a member in a status.
func (g *Group) Peer(status *raft.Status, id uint64) *actor.PID {
	if id == status.Id && status.Address != "" { // the configuration may have a former one
		return actor.NewPID(status.Address, raft.Name(status.Group, raft.ID(id)))
	}
	address := g.PID().Address
	for _, peer := range status.Members {
		if peer.Id == id {
			address = cmp.Or(peer.Address, address)
		}
	}
	return actor.NewPID(address, raft.Name(status.Group, raft.ID(id)))
}

// firstStatus returns the status of the first member that knows a leader, or otherwise of any that
// replies.
func firstStatus(
	ctx context.Context, c *raft.Client, members []*actor.PID,
) (found *raft.Status, err error) {
	if len(members) == 1 {
		return c.Status(ctx, members[0])
	}
	for i, member := range members {
		limited, cancel := context.WithTimeout(ctx, StatusTimeout)
		if i == len(members)-1 && found == nil {
			limited = ctx
		}
		status, failure := c.Status(limited, member)
		cancel()
		if status.GetLeader() != 0 {
			return status, nil
		}
		found, err = cmp.Or(found, status), errors.Join(err, failure)
	}
	if found != nil {
		return found, nil
	}
	return nil, err
}
