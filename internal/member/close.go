package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/askqueue"
)

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a member whose actor was stopped from outside.
func (m *Member) onStopped() {
	if m.Running().Err() == nil && !m.IsGone() {
		m.End(errors.Join(errActorStopped, m.host.Close(context.Background())))
	}
	close(m.stopped)
}

// outageTimeout is the time without a leader after which a closing member gives up its commands.
const outageTimeout = 5 * time.Second

// FinishCommands is the group's method, but also counts the part of an outage that precedes the
// call. The last process to stop has no majority, and would otherwise wait anew for each group.
func (m *Member) FinishCommands(ctx context.Context, patience askqueue.Patience) (left int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if since := m.leadership.leaderlessSince(); !since.IsZero() {
		timer := time.AfterFunc(outageTimeout-time.Since(since), func() {
			if m.leadership.leaderlessSince().Equal(since) {
				cancel()
			}
		})
		defer timer.Stop()
	}
	return m.Group.FinishCommands(ctx, patience)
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
