package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	engineclient "example.com/raftactor/internal/engine/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/member"
)

// A handle has the methods that do not depend on the machine.
type handle struct {
	// group is the way to the group: that of member, or that of [Connect].
	group *group.Group
	// self is the member or the client.
	self participant
	// member is nil after [Connect].
	member *member.Member
}

// A participant has the methods that a member in this process and a client do differently.
type participant interface {
	PID() *actor.PID
	Logger() hclog.Logger
	Health(context.Context) error
	Remove(ctx context.Context, id uint64) error
	Delete(context.Context) error
	FinishCommands(context.Context, engineclient.Timeouts) (left int)
	Close(context.Context) error
}

func memberHandle(m *member.Member) handle { return handle{m.Group, m, m} }

// A client is the participant without a member.
type client struct {
	group.Outsider
	host *host.Host
}

func clientHandle(g group.Outsider, h *host.Host) handle {
	return handle{g.Group, client{g, h}, nil}
}

func (c client) Close(ctx context.Context) error {
	c.Disconnect()
	return c.host.Close(ctx)
}

func (c client) Delete(ctx context.Context) error {
	release, ok := c.host.Hold() // the deletion may outlast the call
	if !ok {
		return c.DeletionError(raft.ErrClosed)
	}
	hasNoMember := func() bool { return false }
	if err := c.StartDeletion(ctx, false, hasNoMember, release).Wait(ctx); err != nil {
		return c.DeletionError(err)
	}
	c.Disconnect()
	return c.host.CloseAfterDeletion(ctx)
}

// Name returns the name of the group.
func (h *handle) Name() string {
	return h.group.Name()
}

// PID returns the raft actor. It accepts the messages Propose, Query and Subscribe of package raft,
// also from other systems. After [Connect], it is the member at the first address, running or not.
func (h *handle) PID() *actor.PID {
	return h.self.PID()
}

// Done returns a channel that is closed when the member in this process has failed or has stopped.
func (h *handle) Done() <-chan struct{} {
	return h.group.Done()
}

// Err returns the reason of the failure after Done, or nil. A member fails when it could otherwise
// have wrong data: apply has panicked, or the disk has failed. Its process should then end, and
// start again. If the program has stopped the member's actor, the reason matches [raft.ErrStopped].
// [ErrDeleted] is no failure: the process can continue with its other groups. It replaces the
// reason of a failed member whose group is deleted later.
func (h *handle) Err() error {
	return h.group.Err()
}
