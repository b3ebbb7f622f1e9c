package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/member"
)

// Drain transfers the leaderships of all groups in an actor system to other processes, so that this
// one can stop without an election. Its members keep voting and serving, and ask for no
// leadership until [Resume] or a restart, also after an error. They pass on one that they get all
// the same, as soon as another member is fit.
//
// If a member has lost its leadership in the last 30 s, Drain waits for the next leader, unless no
// majority of the voters replies within 3 s.
//
// A member of release 0.2 or 0.3 may take a leadership although its apply function hangs. Drain
// logs an error if such a member reports the stall, which takes it up to ten seconds.
func Drain(ctx context.Context, system *actor.ActorSystem) error {
	return member.Drain(ctx, system)
}

// Resume ends a [Drain].
func Resume(system *actor.ActorSystem) { member.Resume(system) }

// RemoveProcess removes the members at an address from all groups that run in an actor system. The
// process there may be lost for good, or be this one. Its members keep their data.
//
// A group that fails does not keep the others from the change: repeat the call for the rest. If no
// group has a member at the address, the error matches [raft.ErrFailedPrecondition]. So it does if
// a group knows one member at the address, but that one runs elsewhere, or another one runs there.
func RemoveProcess(ctx context.Context, system *actor.ActorSystem, address string) error {
	return member.RemoveProcess(ctx, system, address)
}
