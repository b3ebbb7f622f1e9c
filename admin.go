package raftactor

import (
	"context"
	"errors"
	"io"
)

// AddLearner adds a member that receives all commands, but does not vote. Start its process with
// Options.Join, ID and Learner, or spawn it as a raft actor.
func (h *handle) AddLearner(ctx context.Context, id uint64, address string) error {
	return h.group.AddLearner(ctx, id, address)
}

// AddVoter adds a member, waits until it has caught up, and makes it a voter. Start its process
// with Options.Join. Without Join and Founders, that process bootstraps a group of its own, and
// AddVoter waits until ctx ends.
func (h *handle) AddVoter(ctx context.Context, id uint64, address string) error {
	return h.group.AddVoter(ctx, id, address)
}

// Remove removes a member from the group. The member's process keeps running until you stop it. If
// the member leads, transfer the leadership first. Otherwise [raft.Propose] messages that are sent
// without a client session may end with an unknown outcome. The member may apply a few more
// commands after Remove has returned.
//
// Remove works in every process: a follower forwards it, and a partitioned member retries it until
// ctx ends. If each process removes the peers that it cannot reach, one network partition can
// therefore shrink the group to a single voter. Remove dead members only in WhileLeading, with the
// context of the [Leadership], and keep three voters, as the example of [Value.WhileLeading] does.
//
// The leader rejects a removal that would leave no working quorum. It accepts one that makes the
// quorum depend on a slow or nearly full disk, so first check the other voters for the problems
// STORAGE_STALLED and DISK_NEARLY_FULL.
func (h *handle) Remove(ctx context.Context, id uint64) error {
	return h.self.Remove(ctx, id)
}

// Leave removes this member from the group, deletes its data, and closes it. It first waits for the
// accepted commands, as Close does, and transfers its leadership. It does not wait for reads, so
// stop accepting requests first.
//
// If you open the member again with Options.Join, it joins as a new member. Without Join it stays
// removed, and does not bootstrap a second group.
//
// If ctx ends after the removal, for example because the disk hangs, Leave returns the error of ctx
// and finishes in the background. Call it again to wait for the end.
//
// If this member knows that it was already removed, Leave does not contact the group. If its ID has
// been added again since, call Remove, too, or the group lists it as unreachable.
func (h *handle) Leave(ctx context.Context) error {
	if h.member == nil {
		return errors.New("raftactor: leaving: this process has no member: use Close")
	}
	h.group.AwaitCommands(ctx, timeoutsFor(ctx))
	if err := h.member.Leave(ctx); err != nil {
		return err
	}
	// Log the last failures of commands now, because the process may exit next.
	h.group.FinishCommands(ctx, timeoutsFor(ctx))
	return nil
}

// Discard closes this member and deletes its data, as if its directory were lost. Other groups in
// the directory keep their data. Discard needs no leader, and the group still counts the member.
//
// Use it only for obsolete data, for example if the group was bootstrapped again elsewhere. If a
// quorum discards its data, the group is lost. To take a member out of a working group, use Leave.
func (h *handle) Discard(ctx context.Context) error {
	if h.member == nil {
		return errors.New("raftactor: discarding: this process has no member: use Close")
	}
	return h.member.Discard(ctx)
}

// TransferLeadership makes the voter with this ID the leader, and returns when it leads. Automatic
// leader balancing does not move a leader that you have chosen.
func (h *handle) TransferLeadership(ctx context.Context, id uint64) error {
	return h.group.TransferLeadership(ctx, id)
}

// StepDown transfers the leadership to another voter, if this member leads. The member then takes
// no part in leader balancing until it is opened again. For a value of [Connect], StepDown does
// nothing.
//
// [Resume] also lets the member take part in balancing again, and get the leadership back by its
// priority.
func (h *handle) StepDown(ctx context.Context) error {
	if h.member == nil {
		return nil
	}
	return h.member.StepDown(ctx)
}

// Snapshot takes a snapshot of the state now, so that the log can be compacted. Members also take
// snapshots automatically. For a value of [Connect], the request goes to the member that would
// answer Status.
func (h *handle) Snapshot(ctx context.Context) error {
	return h.group.Snapshot(ctx)
}

// Backup writes the group's state to w, with all commands that were acknowledged before the call.
// The group keeps working meanwhile. "raftctl restore" bootstraps a new group from the backup.
//
// The data comes from the member in this process. If that member is not ready, is slow or lacks
// disk space, the data comes from the healthiest member. The backup is compressed if both the
// sending member and this process set Options.Compress. With TLS, a client needs a member's
// certificate.
func (h *handle) Backup(ctx context.Context, w io.Writer) error {
	return h.group.Backup(ctx, w)
}
