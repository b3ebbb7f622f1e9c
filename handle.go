package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/group"
)

// A handle has the methods that do not depend on the machine.
type handle struct{ member *group.Member }

// Name returns the name of the group.
func (h *handle) Name() string {
	return h.member.Name()
}

// PID returns the raft actor. It accepts the messages Propose, Query and Subscribe of package raft,
// also from other systems. After [Connect], it is the member at the first address, running or not.
func (h *handle) PID() *actor.PID {
	return h.member.PID()
}

// Done returns a channel that is closed when the member in this process has failed or has stopped.
func (h *handle) Done() <-chan struct{} {
	return h.member.Done()
}

// Err returns the reason of the failure after Done, or nil. A member fails when it could otherwise
// have wrong data: apply has panicked, or the disk has failed. Its process should then end, and
// start again. If the program has stopped the member's actor, the reason matches [raft.ErrStopped].
// [ErrDeleted] is no failure: the process can continue with its other groups.
func (h *handle) Err() error {
	return h.member.Err()
}

// Close stops this member. The others continue: if it leads, they elect another leader at once. The
// error is that of ctx, or of the store. If ctx ends first, the member stops in the background.
func (h *handle) Close(ctx context.Context) error {
	return h.member.Close(ctx)
}
