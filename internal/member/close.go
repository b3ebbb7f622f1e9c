package member

import (
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
)

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a member whose actor was stopped from outside.
func (m *Member) onStopped() {
	if m.Running().Err() == nil && !m.IsGone() {
		m.End(errors.Join(errActorStopped, m.host.Close(context.Background())))
	}
	close(m.stopped)
}

// Close stops this member.
func (m *Member) Close(ctx context.Context) error {
	m.End(nil)
	m.report(dropped, nil)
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
