package raft

import (
	"context"
	"io"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// TakeSnapshot returns the index of a durable snapshot that contains all commands that a member has
// applied. The member takes a new snapshot if necessary.
func (c *Client) TakeSnapshot(ctx context.Context, member *actor.PID) (Index, error) {
	return c.internal().TakeSnapshot(ctx, member)
}

// OpenSnapshot takes a snapshot of an up-to-date member, and returns a reader of its data. The
// metadata and the data together are a complete backup of the group, which package persist can
// write to a file. The data is not compressed, even with [Config].Compress. If the member lacks the
// disk space for a snapshot, the data comes directly from its state machine.
//
// The reader survives an outage of up to 30 seconds. It fails if you pause for a minute between two
// reads. To abandon it, cancel ctx.
func (c *Client) OpenSnapshot(
	ctx context.Context, member *actor.PID,
) (meta node.SnapshotMeta, data io.Reader, err error) {
	return c.internal().OpenSnapshot(ctx, member, false)
}
