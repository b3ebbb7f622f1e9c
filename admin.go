package raftactor

import (
	"context"
	"errors"
	"io"
)

// AddLearner adds a member that receives all commands, but does not vote. Its process starts with
// Options.Join, ID and Learner, or as a raft actor.
func (h *handle) AddLearner(ctx context.Context, id uint64, address string) error {
	return h.group.AddLearner(ctx, id, address)
}

// AddVoter adds a member, waits until it has caught up, and makes it a voter.
func (h *handle) AddVoter(ctx context.Context, id uint64, address string) error {
	return h.group.AddVoter(ctx, id, address)
}

// Remove removes a member from the group. Its process runs until it is stopped. If that member
// leads, transfer the leadership first, or plain Propose messages may get unknown outcomes.
func (h *handle) Remove(ctx context.Context, id uint64) error {
	return h.self.Remove(ctx, id)
}

// Leave removes this member from the group, deletes its data, and closes it. If it is opened again
// with Options.Join, it is a new member. Otherwise it stays removed, and founds no second group.
// It first waits for the accepted commands, as Close does, and transfers its leadership.
//
// If ctx ends after the removal, as beside a hanging disk, Leave returns the error of ctx, and the
// rest continues in the background. Call it again to wait for that.
//
// A member that knows of its removal asks nobody. If it was added again and has not heard of that
// yet, the group keeps it as an unreachable member, until the next Remove.
func (h *handle) Leave(ctx context.Context) error {
	if h.member == nil {
		return errors.New("raftactor: leaving: this process has no member: use Close")
	}
	h.group.AwaitCommands(ctx, timeoutsFor(ctx))
	if err := h.member.Leave(ctx); err != nil {
		return err
	}
	// This logs the last failures, because the process may end next.
	h.group.FinishCommands(ctx, timeoutsFor(ctx))
	return nil
}

// Discard closes this member and deletes its data, as if its directory were lost. Other groups in
// the directory keep theirs. It needs no leader, and the group still counts the member.
//
// Use it only for data that is obsolete, such as that of a group that was founded again elsewhere.
// If a majority discards its data, the group is lost. To take a member out of a working group, use
// Leave.
func (h *handle) Discard(ctx context.Context) error {
	if h.member == nil {
		return errors.New("raftactor: discarding: this process has no member: use Close")
	}
	return h.member.Discard(ctx)
}

// TransferLeadership makes another voter the leader, and returns when it leads. The processes do
// not move that leader when they spread the leaders of their groups.
func (h *handle) TransferLeadership(ctx context.Context, id uint64) error {
	return h.group.TransferLeadership(ctx, id)
}

// StepDown transfers the leadership to another voter, if this member leads. Until it is opened
// again, the member does not ask for the leadership when the processes spread their leaders. After
// [Connect], it does nothing.
func (h *handle) StepDown(ctx context.Context) error {
	if h.member == nil {
		return nil
	}
	return h.member.StepDown(ctx)
}

// Snapshot saves the state now, so that the log can be shortened. Members also do so by themselves.
func (h *handle) Snapshot(ctx context.Context) error {
	return h.group.Snapshot(ctx)
}

// Backup writes a copy of the group's state, with all commands that were acknowledged before. The
// group continues meanwhile. "raftctl restore" founds a new group from the copy. If the member in
// this process is not ready, is late or has no room, the copy comes from the soundest member. It
// is compressed if that member and this process have Options.Compress. With TLS, a client needs a
// member's certificate.
func (h *handle) Backup(ctx context.Context, w io.Writer) error {
	return h.group.Backup(ctx, w)
}
