package group

import (
	"context"
	"io"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/persist"
)

// Snapshot saves the state now, so that the log can be shortened.
func (g *Group) Snapshot(ctx context.Context) error {
	_, err := g.client.TakeSnapshot(ctx, g.runningMember(ctx))
	return err
}

// runningMember returns one of the members that get the requests, if possible one that replies.
func (g *Group) runningMember(ctx context.Context) *actor.PID {
	if len(g.entries) > 1 {
		if status, err := g.Status(ctx); err == nil {
			return MembersAt(g.cfg.Name, status.Address)[0]
		}
	}
	return g.entries[0]
}

// Backup writes a copy of the group's state, with all commands that were acknowledged before.
func (g *Group) Backup(ctx context.Context, w io.Writer) error {
	meta, state, err := g.client.OpenSnapshot(ctx, g.runningMember(ctx))
	if err != nil {
		return g.Explain(err)
	}
	return persist.WriteBackup(w, g.cfg.Name, meta, state)
}
