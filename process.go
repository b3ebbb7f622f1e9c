package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/member"
)

// Drain transfers the leaderships of all groups in an actor system to other processes, so that this
// process can stop without an election. Its members keep voting and serving. Until [Resume] or a
// restart, they do not try to become leaders, even if Drain has returned an error. If one of them
// is elected anyway, it passes the leadership on as soon as another member is healthy.
//
// If a member has lost its leadership in the last 30 s, Drain waits for the next leader. It stops
// waiting if no quorum replies within 3 s.
func Drain(ctx context.Context, system *actor.ActorSystem) error {
	return member.Drain(ctx, system)
}

// Resume ends a [Drain].
func Resume(system *actor.ActorSystem) { member.Resume(system) }

// RemoveProcess removes the members at an address from all groups that run in an actor system. The
// process at that address may be lost for good, or may be this one. Its members keep their data.
//
// If the removal fails in one group, RemoveProcess continues with the others. Call it again for the
// rest.
//
// If no group has a member at the address, the error matches [raft.ErrFailedPrecondition]. You get
// the same error if the member has moved, or if a different member now has that address.
func RemoveProcess(ctx context.Context, system *actor.ActorSystem, address string) error {
	return member.RemoveProcess(ctx, system, address)
}
