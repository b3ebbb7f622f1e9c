package group

import (
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
)

// Done returns a channel that is closed when the member in this process has failed or has stopped.
func (m *Member) Done() <-chan struct{} { return m.running.Done() }

// Err returns the reason of the failure after Done, or nil.
func (m *Member) Err() error {
	if err := context.Cause(m.running); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// IsGone reports whether the member has ended on purpose, or is about to: it was closed, has left,
// or its group was deleted.
func (m *Member) IsGone() bool {
	if m.running.Err() == nil {
		return m.isErasing.Load()
	}
	return m.Err() == nil || errors.Is(m.Err(), ErrDeleted)
}

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a member whose actor was stopped from outside.
func (m *Member) onStopped() {
	if m.running.Err() == nil && !m.isErasing.Load() {
		m.stop(errors.Join(errActorStopped, m.host.Close(context.Background())))
	}
	close(m.stopped)
}

// Explain returns the error of a request, and the failure of the member if that is the reason.
func (m *Member) Explain(err error) error {
	failure := m.Err()
	if failure == nil {
		return err
	}
	outcome := raft.ErrUnknown
	if errors.Is(err, raft.ErrNotApplied) {
		outcome = raft.ErrNotApplied
	}
	return fmt.Errorf("%w: the member has failed: %w", outcome, failure)
}

// Close stops this member.
func (m *Member) Close(ctx context.Context) error {
	m.stop(nil)
	m.client.Close()
	if m.isClient {
		return m.host.Close(ctx)
	}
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
