package raft

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client"
)

// Ready waits until a member is up to date. The member then knows a leader, and has applied all
// commands that were acknowledged to any client before the call. Ready returns the member's applied
// index at that time.
func (c *Client) Ready(ctx context.Context, member *actor.PID) (Index, error) {
	return c.internal().Ready(ctx, member)
}

// Ready is like [Client.Ready], but needs no client. It also waits for an actor that does not exist
// yet, until ctx is done. Call it after a start, before the process accepts requests:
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
