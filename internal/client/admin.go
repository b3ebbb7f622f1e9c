package client

import (
	"context"
	"errors"
	"strings"

	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Membership changes name the desired configuration, and the group accepts a change that was
// already made. So the client retries them until it gets an answer. If several clients change the
// same member at the same time, a retry can undo a later change, so only one client should change a
// given member.

// AddMember implements raft.Client.AddMember.
func (c *Client) AddMember(ctx context.Context, id node.ID, address string) error {
	return c.AddIncarnation(ctx, id, address, 0)
}

// AddIncarnation implements raft.Client.AddIncarnation.
func (c *Client) AddIncarnation(
	ctx context.Context, id node.ID, address string, incarnation uint64,
) error {
	return c.change(ctx, request.Change, &node.AddMember{
		ID: id, Address: strings.TrimSpace(address), Incarnation: node.Incarnation(incarnation),
	})
}

// ReplaceMember implements raft.Client.ReplaceMember.
func (c *Client) ReplaceMember(
	ctx context.Context, id node.ID, address string, incarnation uint64,
) error {
	return c.change(ctx, request.Change, &node.AddMember{
		ID: id, Address: strings.TrimSpace(address), Incarnation: node.Incarnation(incarnation),
		Replace: true,
	})
}

// Promote implements raft.Client.Promote.
func (c *Client) Promote(ctx context.Context, id node.ID) error {
	return c.change(ctx, request.Change, &node.Promote{ID: id})
}

// PromoteUpTo is like Promote, but fails if the group already has votersMax voters.
func (c *Client) PromoteUpTo(ctx context.Context, id node.ID, votersMax int) error {
	return c.change(ctx, request.Change, &node.Promote{ID: id, VotersMax: votersMax})
}

// Demote implements raft.Client.Demote.
func (c *Client) Demote(ctx context.Context, id node.ID) error {
	return c.change(ctx, request.Change, &node.Demote{ID: id})
}

// RemoveMember implements raft.Client.RemoveMember.
func (c *Client) RemoveMember(ctx context.Context, id node.ID) error {
	return c.remove(ctx, &node.RemoveMember{ID: id})
}

// RemoveIncarnation implements raft.Client.RemoveIncarnation.
func (c *Client) RemoveIncarnation(ctx context.Context, id node.ID, incarnation uint64) error {
	return c.remove(ctx, &node.RemoveMember{ID: id, Incarnation: node.Incarnation(incarnation)})
}

// ForceRemoveMember is like RemoveMember, but proceeds even if no quorum is left running.
func (c *Client) ForceRemoveMember(ctx context.Context, id node.ID) error {
	return c.remove(ctx, &node.RemoveMember{ID: id, Force: true})
}

func (c *Client) remove(ctx context.Context, removal *node.RemoveMember) error {
	err := c.change(ctx, request.Change, removal)
	if errors.Is(err, raftpb.ErrUnknown) && rafterr.IsNotAMember(err) {
		// The member is gone, so an earlier attempt has succeeded.
		return nil
	}
	return err
}

// TransferLeadership implements raft.Client.TransferLeadership.
func (c *Client) TransferLeadership(ctx context.Context, target node.ID) error {
	return c.TransferLeadershipFor(ctx, target, raftpb.TransferLeadership_PLACE)
}

// TransferLeadershipFor is TransferLeadership with a purpose.
func (c *Client) TransferLeadershipFor(
	ctx context.Context, target node.ID, purpose raftpb.TransferLeadership_Purpose,
) error {
	return c.change(ctx, request.Transfer, request.TransferEvent(target, purpose))
}

func (c *Client) change(ctx context.Context, kind request.Kind, change node.Event) error {
	o := newRequest(&c.queries, kind, Call{Context: ctx})
	o.first.Change = change
	_, err := c.run(o)
	return err
}
