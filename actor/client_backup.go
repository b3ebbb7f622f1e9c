package raft

import (
	"context"
	"io"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// TakeSnapshot returns the index of a durable snapshot with all commands that a member has applied.
// The member takes one if necessary.
func (c *Client) TakeSnapshot(ctx context.Context, member *actor.PID) (Index, error) {
	return c.internal().TakeSnapshot(ctx, member)
}

// OpenSnapshot takes a snapshot of an up-to-date member, and returns its data. A pause of a
// minute between two reads is an error. The metadata and the data are a complete backup of the
// group, which package persist can write to a file. If the member's disk has no room for a
// snapshot, the data comes directly from its machine. The data continues after an outage of up to
// 30 seconds. To abandon it, cancel ctx. It is plain, also with [Config].Compress.
func (c *Client) OpenSnapshot(
	ctx context.Context, member *actor.PID,
) (meta node.SnapshotMeta, data io.Reader, err error) {
	return c.internal().OpenSnapshot(ctx, member, false)
}
