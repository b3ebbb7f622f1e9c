package raftactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

// Status returns the group's status as this member sees it.
func (v *Value[S, C, R]) Status(ctx context.Context) (*raft.Status, error) {
	if v.isClient {
		return firstStatus(ctx, v.client, v.contacts)
	}
	return v.client.Status(ctx, v.pid)
}

// statusOf returns the status of another member of the same group.
func (v *Value[S, C, R]) statusOf(
	ctx context.Context, own *raft.Status, member *actor.PID,
) (*raft.Status, error) {
	s, err := v.client.Status(ctx, member)
	if err == nil && s.GroupId != own.GroupId && s.GroupId != 0 && own.GroupId != 0 {
		return nil, fmt.Errorf("raftactor: %s has another group of this name", member.Address)
	}
	return s, err
}

// LeaderStatus returns the group's status as the leader sees it. Only the leader knows which
// members are reachable, and how far they are.
func (v *Value[S, C, R]) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	status, err := v.Status(ctx)
	if err != nil {
		return nil, err
	}
	own, others := status, slices.Clone(v.contacts)
	if address := v.rejectedBy.Load(); address != nil {
		others = append(others, membersAt(v.name, splitAddresses(*address)...)...)
	}
	for _, m := range status.Members {
		if m.Id != status.Id {
			others = append(others, v.peer(status, m.Id))
		}
	}
	for _, other := range others {
		if status.Leader != 0 { // this member may not know the leader yet
			break
		}
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		if s, err := v.statusOf(ctx, own, other); err == nil {
			status = s
		}
		cancel()
	}
	switch status.Leader {
	case 0:
		return nil, errors.New("raftactor: the group has no leader")
	case status.Id:
		return status, nil
	}
	return v.statusOf(ctx, own, v.peer(status, status.Leader))
}

// MemberStatus returns the group's status as another member sees it. Only that member knows its
// latencies, its last snapshot and its log records.
func (v *Value[S, C, R]) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	status, err := v.Status(ctx)
	if err != nil || status.Id == id {
		return status, err
	}
	return v.statusOf(ctx, status, v.peer(status, id))
}

// statusTimeout limits the time for the status of one of several members.
const statusTimeout = time.Second

// peer returns a member in a status.
func (v *Value[S, C, R]) peer(status *raft.Status, id uint64) *actor.PID {
	address := v.pid.Address
	for _, m := range status.Members {
		if m.Id == id {
			address = cmp.Or(m.Address, address)
		}
	}
	return actor.NewPID(address, raft.Name(status.Group, raft.ID(id)))
}

// Health returns nil if the member in this process has no problems, and [raft.Health]'s error
// otherwise. A liveness probe fails if it matches [raft.ErrNotLive], and a readiness probe if it
// matches [raft.ErrNotReady].
func (v *Value[S, C, R]) Health(ctx context.Context) error {
	return raft.Health(ctx, v.system, v.pid)
}

// AddLearner adds a member that receives all commands, but does not vote. Its process starts with
// Options.Join, ID and Learner, or as a raft actor.
func (v *Value[S, C, R]) AddLearner(ctx context.Context, id uint64, address string) error {
	return v.client.AddMember(ctx, raft.ID(id), address)
}

// AddVoter adds a member, waits until it has caught up, and makes it a voter.
func (v *Value[S, C, R]) AddVoter(ctx context.Context, id uint64, address string) error {
	if err := v.AddLearner(ctx, id, address); err != nil {
		return err
	}
	for {
		err := v.client.Promote(ctx, raft.ID(id))
		if !errors.Is(err, raft.ErrFailedPrecondition) {
			return err
		}
		if sleep(ctx, promotionPause) != nil {
			return fmt.Errorf("raftactor: member %d is only a learner: %w: %w", id, ctx.Err(), err)
		}
	}
}

// Remove removes a member from the group. Its process runs until it is stopped.
func (v *Value[S, C, R]) Remove(ctx context.Context, id uint64) error {
	return v.client.RemoveMember(ctx, raft.ID(id))
}

// Leave removes this member from the group, and closes it. If it is opened again with Options.Join,
// it is a new member.
func (v *Value[S, C, R]) Leave(ctx context.Context) error {
	if v.isClient {
		return errors.New("raftactor: leaving: this process has no member: use Close")
	}
	if err := v.Remove(ctx, uint64(v.id)); err != nil {
		return err
	}
	err := v.Close(ctx)
	if v.idFile != "" {
		err = errors.Join(err, os.RemoveAll(v.idFile))
	}
	return err
}

// TransferLeadership makes another voter the leader, and returns when it leads.
func (v *Value[S, C, R]) TransferLeadership(ctx context.Context, id uint64) error {
	return v.client.TransferLeadership(ctx, raft.ID(id))
}

// StepDown transfers the leadership to another voter, if this member leads.
func (v *Value[S, C, R]) StepDown(ctx context.Context) error {
	status, err := v.Status(ctx)
	if err != nil || status.Role != raft.Status_LEADER {
		return err
	}
	err = fmt.Errorf("raftactor: stepping down: %w: there is no other voter",
		raft.ErrFailedPrecondition)
	for _, m := range status.Members {
		if m.Voter && m.Id != status.Id {
			if err = v.TransferLeadership(ctx, m.Id); err == nil {
				return nil
			}
		}
	}
	return err
}

// Snapshot saves the state now, so that the log can be shortened. Members also do so by themselves.
func (v *Value[S, C, R]) Snapshot(ctx context.Context) error {
	_, err := v.client.TakeSnapshot(ctx, v.runningMember(ctx))
	return err
}

// runningMember returns the member in this process or, for a client, one that replies.
func (v *Value[S, C, R]) runningMember(ctx context.Context) *actor.PID {
	if status, err := v.Status(ctx); err == nil && v.isClient {
		return membersAt(v.name, status.Address)[0]
	}
	return v.pid
}

// Backup writes a copy of the group's state, with all commands that were acknowledged before. The
// group continues meanwhile. "raftctl restore" founds a new group from the copy.
func (v *Value[S, C, R]) Backup(ctx context.Context, w io.Writer) error {
	meta, state, err := v.client.OpenSnapshot(ctx, v.runningMember(ctx))
	if err != nil {
		return v.explain(err)
	}
	return persist.WriteBackup(w, v.name, meta, state)
}
