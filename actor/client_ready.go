package raft

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/client"
)

// Ready waits until a member is up to date: it knows a leader, and its machine has applied all
// commands that were acknowledged to any client before the call. It returns the index up to which
// the machine had applied then.
func (c *Client) Ready(ctx context.Context, member *actor.PID) (Index, error) {
	return c.internal().Ready(ctx, member)
}

// Ready waits until a member is up to date, as [Client.Ready] does, and returns the index up to
// which its machine had applied then. It also waits for an actor that does not exist yet, until ctx
// is done. So a process that starts again spawns its members, waits for them with a timeout, and
// then reports that it accepts requests:
//
//	pid, err := raft.Spawn(system.Root, cfg, newMachine)
//	...
//	if _, err := raft.Ready(ctx, system, pid); err != nil {
//		return err
//	}
//
// A member that was not added to its group never becomes ready.
func Ready(ctx context.Context, system *actor.ActorSystem, member *actor.PID) (Index, error) {
	return client.Ready(ctx, system, member)
}
