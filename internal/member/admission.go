package member

import (
	"context"
	"errors"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/client"
	"example.com/raftactor/internal/engine/raftstatus"
)

// errJoining ends an attempt that is worth repeating.
var errJoining = errors.New("the member is still looking for its leader, joining or leaving")

// admission keeps a member's requests to join from undoing its removal.
type admission struct {
	// turn has a token while the member asks to join, or tries to remove itself.
	turn chan struct{}
	// asked is the leader's status before the last request to join. It is nil again when the
	// member's log has the committed addition. Until then, only the leader knows the outcome.
	asked atomic.Pointer[raft.Status]
	// isOver: the group has added the member since its start, or the member has removed itself. If
	// the group lacks it now, that is intended.
	isOver atomic.Bool
	// isRemoved: the member has learned of a removal since then.
	isRemoved atomic.Bool
}

// inTurn tries to join or leave when no other attempt runs. A success ends the requests to join.
func (a *admission) inTurn(ctx context.Context, attempt func() error) error {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return errJoining
	}
	err := attempt()
	if err == nil {
		a.isOver.Store(true)
	}
	return err
}

// request asks a leader to add the member with the status own.
func (a *admission) request(ctx context.Context, c *client.Client, own, leader *raft.Status) error {
	return a.inTurn(ctx, func() error {
		if a.isOver.Load() {
			return nil
		}
		a.asked.Store(leader)
		return c.AddIncarnation(ctx, raft.ID(own.Id), own.Address, own.Incarnation)
	})
}

// isAheadOf reports whether a request to join may have outdated the member's own status.
func (a *admission) isAheadOf(own *raft.Status) bool {
	switch {
	case a.asked.Load() == nil:
		return false
	case raftstatus.Has(own, raft.Problem_REMOVED):
		return !a.isRemoved.Load()
	}
	return !a.isOver.Load() || own.LastIndex == 0
}

func (a *admission) onRemoved() { a.isRemoved.Store(a.isOver.Load()) }

// precedes reports whether a leader's status is from after the member's addition. An older release
// reports no index.
func (a *admission) precedes(leader *raft.Status) bool {
	asked := a.asked.Load()
	return a.isOver.Load() && asked != nil && leader.GroupId == asked.GroupId &&
		leader.Term >= asked.Term &&
		(leader.MembersIndex > asked.MembersIndex || leader.MembersIndex == 0)
}

func (a *admission) onMembershipChanged(e *raft.MembershipChanged) {
	_, isMember := e.Configuration.Member(e.Member)
	if e.Committed && isMember && uint64(e.Index) > a.asked.Load().GetMembersIndex() {
		a.asked.Store(nil)
	}
}
