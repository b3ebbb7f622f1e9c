package member

import (
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
)

// IsGone reports whether the member was closed, has left, was deleted or was opened again, or is
// about to end like that.
func (m *Member) IsGone() bool { return m.Present().Err() != nil || m.erasure() != nil }

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a member whose actor was stopped from outside.
func (m *Member) onStopped() {
	if m.Running().Err() == nil && m.erasure() == nil {
		m.End(errors.Join(errActorStopped, m.host.Close(context.Background())))
	}
	close(m.stopped)
}

// Close stops this member.
func (m *Member) Close(ctx context.Context) error {
	m.Disconnect()
	m.shared.forget(m)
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
