package member

import (
	"context"
	"fmt"
	"sync/atomic"

	raft "example.com/raftactor/actor"
)

// admission keeps a member's requests to join from undoing its removal.
type admission struct {
	// turn has a token while the member asks to join, or removes itself.
	turn chan struct{}
	// isGranted: the group has added the member since its start. If the group lacks it now, an
	// operator has removed it.
	isGranted atomic.Bool
	// isRevoked: the member has removed itself, or has learned of its removal from the leader.
	isRevoked atomic.Bool
	// base is the leader's MembersIndex before the last request to join, until the member's own log
	// has the committed addition. While it is not zero, only the leader knows the outcome.
	base atomic.Uint64
}

// inTurn calls a function when no other one runs.
func (a *admission) inTurn(ctx context.Context, do func() error) error {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
		return do()
	case <-ctx.Done():
		return fmt.Errorf("raftactor: waiting for this member's other request to join or leave: "+
			"%w: %w", raft.ErrNotApplied, ctx.Err())
	}
}

// request asks a leader to add the member with the status own, unless it has removed itself.
func (a *admission) request(ctx context.Context, c *raft.Client, own, leader *raft.Status) error {
	return a.inTurn(ctx, func() error {
		if a.isRevoked.Load() {
			return nil
		}
		a.begin(leader)
		err := c.AddIncarnation(ctx, raft.ID(own.Id), own.Address, own.Incarnation)
		a.isGranted.Store(err == nil)
		return err
	})
}

// begin records a request to a leader. One of an older release reports no index.
func (a *admission) begin(leader *raft.Status) { a.base.Store(max(leader.MembersIndex, 1)) }

func (a *admission) revoke() {
	a.isRevoked.Store(true)
	a.base.Store(0)
}

// onMissing handles the status of a leader that lacks the member. It may be a former leader.
func (a *admission) onMissing(leader *raft.Status) {
	if a.isGranted.Load() && leader.MembersIndex > a.base.Load() {
		a.revoke()
	}
}

func (a *admission) onMembershipChanged(e *raft.MembershipChanged) {
	_, isMember := e.Configuration.Member(e.Member)
	if e.Committed && isMember && uint64(e.Index) > a.base.Load() {
		a.base.Store(0)
	}
}
