package group

import (
	"context"
	"errors"
	"fmt"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/keeper"
)

// promotionPause is the pause between attempts to promote a new member.
const promotionPause = 100 * time.Millisecond

// AddLearner adds a member that receives all commands, but does not vote.
func (m *Member) AddLearner(ctx context.Context, id uint64, address string) error {
	return m.client.AddMember(ctx, raft.ID(id), address)
}

// AddVoter adds a member, waits until it has caught up, and makes it a voter.
func (m *Member) AddVoter(ctx context.Context, id uint64, address string) error {
	if err := m.AddLearner(ctx, id, address); err != nil {
		return err
	}
	for {
		err := m.client.Promote(ctx, raft.ID(id))
		if !errors.Is(err, raft.ErrFailedPrecondition) {
			return err
		}
		if sleep(ctx, promotionPause) != nil {
			return fmt.Errorf("raftactor: member %d is only a learner: %w: %w", id, ctx.Err(), err)
		}
	}
}

// Remove removes a member from the group.
func (m *Member) Remove(ctx context.Context, id uint64) error {
	if m.isClient || raft.ID(id) != m.id {
		return m.client.RemoveMember(ctx, raft.ID(id))
	}
	// A member that is removed may get no reply, and has no leader to ask again.
	for {
		own, err := m.Status(ctx)
		if err == nil && has(own, raft.Problem_REMOVED) {
			return nil
		}
		limited, cancel := context.WithTimeout(ctx, stepTimeout)
		err = m.client.RemoveMember(limited, m.id)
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

// Leave removes this member from the group, deletes its data, and closes it.
func (m *Member) Leave(ctx context.Context) error {
	if m.isClient {
		return errors.New("raftactor: leaving: this process has no member: use Close")
	}
	if !m.hasLeft.Load() {
		if err := m.Remove(ctx, uint64(m.id)); err != nil {
			return err
		}
		m.hasLeft.Store(true)
	}
	return m.closeAfterLeaving(ctx)
}

// TransferLeadership makes another voter the leader, and returns when it leads.
func (m *Member) TransferLeadership(ctx context.Context, id uint64) error {
	return m.client.TransferLeadership(ctx, raft.ID(id))
}

// StepDown transfers the leadership to another voter, if this member leads. The balancer does not
// take it back.
func (m *Member) StepDown(ctx context.Context) error {
	m.hasSteppedDown.Store(true)
	err := m.handOver(ctx, &peers{}, false)
	if errors.Is(err, errNoOtherVoter) {
		return fmt.Errorf("raftactor: stepping down: %w", err)
	}
	return err
}
