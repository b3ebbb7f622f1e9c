package member

import (
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/persystem"
)

// IsGone reports whether the member has ended on purpose, or is about to: it was closed, has left,
// or its group was deleted.
func (m *Member) IsGone() bool {
	if m.Running().Err() == nil {
		return m.isErasing.Load()
	}
	return m.Err() == nil || errors.Is(m.Err(), group.ErrDeleted)
}

// hasFailed reports whether the member has ended against the will of the program.
func (m *Member) hasFailed() bool {
	return m.Err() != nil && !m.IsGone() && !errors.Is(m.Err(), errActorStopped)
}

// failure returns what the process keeps of a failed member, which does not include its state.
func (m *Member) failure() *persystem.Failure {
	g, last := m.Group, m.lastStatus.Load()
	isDeleted := func(ctx context.Context) bool {
		return g.FindsTombstone(ctx, last.GetGroupId(), last.GetMembers())
	}
	return &persystem.Failure{Group: m.Name(), Member: uint64(m.id), IsDeleted: isDeleted}
}

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a member whose actor was stopped from outside.
func (m *Member) onStopped() {
	if m.Running().Err() == nil && !m.isErasing.Load() {
		m.End(errors.Join(errActorStopped, m.host.Close(context.Background())))
	}
	close(m.stopped)
}

// Close stops this member.
func (m *Member) Close(ctx context.Context) error {
	m.Disconnect()
	if m.process != nil {
		m.process.Stop(m.pid)
	}
	select {
	case <-m.stopped:
		return m.host.Close(ctx)
	case <-ctx.Done():
		go func() {
			<-m.stopped
			_ = m.host.Close(context.Background())
		}()
		return ctx.Err()
	}
}
