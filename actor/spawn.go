package raft

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/driver"
)

// Spawn starts a member, and returns its PID. The member is a child of the actor whose context you
// pass, and stops with it. With system.Root, it has no parent. In both cases, its name is [Name].
//
// newMachine must return a new state machine in its initial state at each call. The member restores
// its latest snapshot into it, and applies the later entries. If the snapshot does not restore, the
// member calls newMachine again, and replays the whole log. It fails instead if the state machine
// is durable, if the log lacks entries, or if the log contains commands of different versions. The
// member also calls newMachine again to undo a command that it is to skip.
//
// If Spawn returns an error, nothing was started. The error lists everything that is wrong with
// cfg, or names the operation that failed. If an earlier actor of the member has stopped, Spawn
// waits for its last writes, for Limits.RequestTimeout at most. If that actor still runs, the error
// is [ErrInUse].
//
// Middleware that you add to all actors of the system sees the member's messages in batches, as
// *mailbox.Batch.
//
// # Failures and stopping
//
// A supervisor never restarts a member. A member that fails, for example in newMachine or Apply,
// calls Config.OnFailure, publishes [Failed], and stops. Spawn it again with the same store. If
// Apply was the cause, the new member fails at the same command, so pause first.
//
// The parent gets Terminated without calling Watch. If it also calls Watch, Proto.Actor sends the
// message twice.
//
// Stopping the actor is immediate, so its commands in flight get an unknown outcome. To avoid that,
// stop the actors that send to this member, and call [Client.TransferLeadership] if it leads. Then
// wait until Queues.Requests and Queues.Pending in its [Status] are zero.
func Spawn(
	parent actor.SpawnerContext, cfg Config, newMachine func() Machine,
) (pid *actor.PID, err error) {
	return driver.Spawn(parent, cfg.internal(), newMachine)
}
