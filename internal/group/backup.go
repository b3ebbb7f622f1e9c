package group

import (
	"context"
	"io"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/persist"
)

// Snapshot saves the state now, so that the log can be shortened.
func (m *Member) Snapshot(ctx context.Context) error {
	_, err := m.client.TakeSnapshot(ctx, m.runningMember(ctx))
	return err
}

// runningMember returns the member in this process or, for a client, one that replies.
func (m *Member) runningMember(ctx context.Context) *actor.PID {
	if status, err := m.Status(ctx); err == nil && m.isClient {
		return membersAt(m.name, status.Address)[0]
	}
	return m.pid
}

// Backup writes a copy of the group's state, with all commands that were acknowledged before.
func (m *Member) Backup(ctx context.Context, w io.Writer) error {
	meta, state, err := m.client.OpenSnapshot(ctx, m.runningMember(ctx))
	if err != nil {
		return m.Explain(err)
	}
	return persist.WriteBackup(w, m.name, meta, state)
}
