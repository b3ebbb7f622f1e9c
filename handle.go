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

// A handle implements the methods that [Value] and [Member] share, which do not depend on the state
// machine.
type handle struct {
	// group sends requests to the group. It is the member's, or else [Connect] has created it.
	group *group.Group
	// self is the member or the client.
	self participant
	// member is nil for a value of [Connect].
	member *member.Member
}

// A participant is a member in this process or a client. The interface lists the operations that
// the two implement differently.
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

// A client is the participant of a value from [Connect], which has no member in this process.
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

// PID returns the PID of the raft actor. It accepts the messages of package raft, such as
// [raft.Propose], even from other actor systems. For a value of [Connect], PID returns the member
// at the first address, whether or not it is running.
//
// If Proto.Actor's remoting has a port of its own and was started first, the PID has the address of
// remoting, and only systems with remoting can use it. Otherwise it has the member's address, which
// works both with raftactor and with remoting. [raft.Spawn] follows the same rule.
func (h *handle) PID() *actor.PID {
	return h.self.PID()
}

// Done returns a channel that is closed when the member in this process has failed or has stopped.
func (h *handle) Done() <-chan struct{} {
	return h.group.Done()
}

// Err returns the cause of the member's failure after Done is closed, and otherwise nil. A member
// fails when its data could otherwise become wrong, for example after a panic in the apply function
// or a disk error. Its process should then exit and start again.
//
// If the program has stopped the member's actor, the error matches [raft.ErrStopped]. If the group
// was deleted, the error is [ErrDeleted], even if the member had failed before.
func (h *handle) Err() error {
	return h.group.Err()
}
