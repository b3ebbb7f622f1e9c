package raft

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/driver"
)

// Spawn starts a member, and returns its PID. The member is a child of the actor whose context this
// is, or belongs to no actor with system.Root. newMachine must return a machine in its initial
// state: the member restores the latest snapshot into it, if there is one, and then applies the
// later entries. If the snapshot does not restore, and the log still has all entries, the member
// calls newMachine again, and applies them all. An error names all faults of cfg, or the failed
// operation; then nothing was started. Later failures are published as [Failed], for example a
// panic in newMachine.
//
// Spawn opens the member's part of the store before it returns. If an earlier actor of the member
// has failed or stopped, Spawn waits for its last writes, for Limits.RequestTimeout at most. If
// that actor still runs, the error is [ErrInUse].
func Spawn(
	parent actor.SpawnerContext, cfg Config, newMachine func() Machine,
) (pid *actor.PID, err error) {
	return driver.Spawn(parent, cfg.internal(), newMachine)
}
