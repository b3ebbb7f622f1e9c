package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// Status returns the group's status as this member sees it.
func (m *Member) Status(ctx context.Context) (*raft.Status, error) {
	if m.isClient {
		return firstStatus(ctx, m.client, m.contacts)
	}
	status, err := m.client.Status(ctx, m.pid)
	if failure := m.Err(); err != nil && failure != nil {
		err = fmt.Errorf("%w: the member has failed: %w", raft.ErrStopped, failure)
	}
	return status, err
}

// ownStatus returns the member's status, or nil before its start and after its end. Unlike a
// request, it does not read the actor system's address, which a later Open may set without a lock.
func (m *Member) ownStatus() *raft.Status {
	if status := m.status.Load(); status != nil {
		return (*status)()
	}
	return nil
}

// statusOf returns the status of another member of the same group.
func (m *Member) statusOf(
	ctx context.Context, own *raft.Status, member *actor.PID,
) (*raft.Status, error) {
	s, err := m.client.Status(ctx, member)
	if err == nil && s.GroupId != own.GroupId && s.GroupId != 0 && own.GroupId != 0 {
		return nil, fmt.Errorf("raftactor: %s has another group of this name", member.Address)
	}
	return s, err
}

// LeaderStatus returns the group's status as the leader sees it.
func (m *Member) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	own, err := m.Status(ctx)
	if err != nil {
		return nil, err
	}
	return m.findLeader(ctx, own)
}

// MemberStatus returns the group's status as another member sees it.
func (m *Member) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	status, err := m.Status(ctx)
	if err != nil || status.Id == id {
		return status, err
	}
	return m.statusOf(ctx, status, m.peer(status, id))
}

// statusTimeout limits the time for the status of one of several members.
const statusTimeout = time.Second

// peer returns a member in a status.
func (m *Member) peer(status *raft.Status, id uint64) *actor.PID {
	if id == status.Id && status.Address != "" { // the configuration may have a former one
		return actor.NewPID(status.Address, raft.Name(status.Group, raft.ID(id)))
	}
	address := m.pid.Address
	for _, peer := range status.Members {
		if peer.Id == id {
			address = cmp.Or(peer.Address, address)
		}
	}
	return actor.NewPID(address, raft.Name(status.Group, raft.ID(id)))
}

// Health returns nil if the member in this process has no problems, and [raft.Health]'s error
// otherwise.
func (m *Member) Health(ctx context.Context) error {
	if failure := m.Err(); failure != nil {
		return &raft.UnhealthyError{Member: m.pid, Problems: []*raft.Problem{{
			Kind: raft.Problem_STOPPED, Detail: "it has failed: " + failure.Error(),
		}}}
	}
	return raft.Health(ctx, m.system, m.pid)
}

// firstStatus returns the status of the first member that knows a leader, or otherwise of any that
// replies.
func firstStatus(
	ctx context.Context, c *raft.Client, members []*actor.PID,
) (found *raft.Status, err error) {
	for i, member := range members {
		limited, cancel := context.WithTimeout(ctx, statusTimeout)
		if i == len(members)-1 && found == nil {
			limited = ctx
		}
		status, failure := c.Status(limited, member)
		cancel()
		if status.GetLeader() != 0 {
			return status, nil
		}
		found, err = cmp.Or(found, status), errors.Join(err, failure)
	}
	if found != nil {
		return found, nil
	}
	return nil, err
}
