package member

import (
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/raftstatus"
)

// Remove removes a member from the group, which may be this one.
func (m *Member) Remove(ctx context.Context, id uint64) error {
	incarnation := m.PrepareRemoval(ctx, id)
	if raft.ID(id) != m.id {
		return m.Client().RemoveIncarnation(ctx, raft.ID(id), incarnation)
	}
	return m.admission.inTurn(ctx, func() error {
		err := m.removeSelf(ctx)
		if err == nil {
			m.admission.revoke()
		}
		return err
	})
}

func (m *Member) removeSelf(ctx context.Context) error {
	// A member that is removed may get no reply, and has no leader to ask again. Later attempts are
	// longer, because a leader needs seconds to reject a removal beside a sick voter.
	for limit := group.StepTimeout; ; limit = 4 * group.StepTimeout {
		own, err := m.Status(ctx)
		if err == nil && m.admission.base.Load() != 0 {
			return m.removeJoiner(ctx, own)
		}
		if err == nil && raftstatus.Has(own, raft.Problem_REMOVED) {
			return nil
		}
		incarnation := uint64(0) // the group may still know a former storage
		if own != nil && (situation{own: own}).isFollowing() {
			incarnation = own.Incarnation
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		err = m.Client().RemoveIncarnation(limited, m.id, incarnation)
		cancel()
		if keeper.IsNotAMember(err) {
			return nil
		}
		if !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		if ctx.Err() != nil { // an earlier attempt may have arrived
			return fmt.Errorf("raftactor: removing this member: %w: %w (%v)", raft.ErrUnknown,
				ctx.Err(), err)
		}
	}
}

// removeJoiner removes this member while it does not know whether the group has added it.
func (m *Member) removeJoiner(ctx context.Context, own *raft.Status) (err error) {
	for range async.Attempts(ctx, group.PauseMin, group.PauseMax) {
		var leader *raft.Status
		if leader, err = m.findOwnLeader(ctx, own); err != nil {
			continue
		}
		if err = m.RemoveBy(ctx, leader, own.Id); group.IsDecided(err) {
			return err
		}
	}
	return fmt.Errorf("raftactor: removing this member, which has asked to join: %w: %w (%v)",
		raft.ErrUnknown, ctx.Err(), err)
}

// Leave removes this member from the group, deletes its data, and closes it.
func (m *Member) Leave(ctx context.Context) error {
	if !m.hasLeft.Load() {
		err := m.Remove(ctx, uint64(m.id))
		if err != nil && m.Failure() != nil {
			return fmt.Errorf("raftactor: leaving: %w; remove the cause, open the group again, "+
				"and call Leave; meanwhile, another member can call Remove", m.Explain(err))
		}
		if err != nil {
			return err
		}
		m.hasLeft.Store(true)
	}
	return m.closeAfterLeaving(ctx)
}
