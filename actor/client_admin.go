package raft

import (
	"context"
)

// AddMember adds a learner to the group. Spawn its actor without Config.Members, before or after
// the call.
func (c *Client) AddMember(ctx context.Context, id ID, address string) error {
	return c.internal().AddMember(ctx, id, address)
}

// AddIncarnation is like [Client.AddMember], but the group accepts only a learner whose storage has
// this incarnation. An incarnation is one generation of a member's storage: an emptied storage
// begins a new one. The learner's [Status] shows it, even after the group has rejected the learner.
// Zero accepts the first incarnation that connects.
func (c *Client) AddIncarnation(
	ctx context.Context, id ID, address string, incarnation uint64,
) error {
	return c.internal().AddIncarnation(ctx, id, address, incarnation)
}

// ReplaceMember turns a member that has lost its storage into a learner. Pass the new incarnation
// from the member's [Status]. Promote the member when it has caught up.
//
// For a few seconds after the member's restart, the leader may reject the request because it still
// counts the old incarnation as running. Repeat the call then.
func (c *Client) ReplaceMember(
	ctx context.Context, id ID, address string, incarnation uint64,
) error {
	return c.internal().ReplaceMember(ctx, id, address, incarnation)
}

// Promote makes a learner a voter. It returns [ErrFailedPrecondition] until the learner has caught
// up.
func (c *Client) Promote(ctx context.Context, id ID) error {
	return c.internal().Promote(ctx, id)
}

// Demote makes a voter a learner. It returns [ErrFailedPrecondition] if the running voters would no
// longer be a quorum.
func (c *Client) Demote(ctx context.Context, id ID) error {
	return c.internal().Demote(ctx, id)
}

// RemoveMember removes a member from the group. The member's actor runs until you stop it.
// RemoveMember returns [ErrFailedPrecondition] if the running voters would no longer be a quorum.
// In that case, first remove the members that are down.
func (c *Client) RemoveMember(ctx context.Context, id ID) error {
	return c.internal().RemoveMember(ctx, id)
}

// RemoveIncarnation is like [Client.RemoveMember], but returns [ErrFailedPrecondition] if the
// member has a different incarnation. Zero matches every incarnation.
//
// Use it if the ID may join again. On a congested link, a duplicate of the request can arrive
// seconds after the call has returned, and would remove the new member.
func (c *Client) RemoveIncarnation(ctx context.Context, id ID, incarnation uint64) error {
	return c.internal().RemoveIncarnation(ctx, id, incarnation)
}

// TransferLeadership transfers the leadership to a voter, and returns when that voter leads. After
// [ErrUnknown], the voter may still become the leader. The client does not retry, because another
// client may have transferred the leadership in the meantime.
func (c *Client) TransferLeadership(ctx context.Context, target ID) error {
	return c.internal().TransferLeadership(ctx, target)
}
