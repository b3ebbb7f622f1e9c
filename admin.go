package raftactor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/resources"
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
// stop accepting requests first. If it has given up commands without a callback, its error matches
// [raft.ErrUnknown], although the member has left.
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
	failures := h.group.Client().Failures()
	before := failures.Abandoned()
	h.group.AwaitCommands(ctx, timeoutsFor(ctx))
	if err := h.member.Leave(ctx); err != nil {
		return err
	}
	// Log the last failures of commands now, because the process may exit next.
	h.group.FinishCommands(ctx, timeoutsFor(ctx))
	return h.givenUp("after leaving", failures.Abandoned()-before)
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

// ErrDeleted is the Err of a member whose group was deleted. The process has not failed, and can
// continue with its other groups.
//
// A client learns of a deletion from a process that had a member of the group. Its commands, reads
// and streams then fail with ErrDeleted, too. If those processes have closed their ports by then,
// the client gets [raft.ErrUnreachable] instead. If a new group takes the same name, the client's
// later calls go to the new group.
var ErrDeleted = group.ErrDeleted

// Groups returns the sorted names of the groups that have a member in an actor system. A member
// that has failed counts until it is closed or deleted.
func Groups(system *actor.ActorSystem) []string { return registry.Of(system).Names() }

// GroupsAt returns the [Groups] of the process at an address. It connects with the given options,
// as [Connect] does. The list is incomplete while that process starts or stops.
//
// The other process may have missed a deletion. GroupsAt therefore omits each group whose deletion
// is recorded in Options.Dir, or in a store that this actor system has used.
func GroupsAt(
	ctx context.Context, system *actor.ActorSystem, address string, o Options,
) ([]string, error) {
	addresses := resources.SplitList(address)
	if len(addresses) != 1 || checkAddresses(address) != nil {
		return nil, fmt.Errorf("raftactor: listing the groups at %q: want one HOST:PORT", address)
	}
	res, err := o.openClientResources(system)
	if err != nil {
		return nil, fmt.Errorf("raftactor: listing the groups at %s: %w", address, err)
	}
	list, err := group.ListAt(ctx, system, addresses[0])
	var names []string
	if err == nil {
		names = member.WithoutDeleted(system, o.Dir, list)
	}
	if err = errors.Join(err, res.Close(ctx)); err != nil {
		return nil, fmt.Errorf("raftactor: %w", err)
	}
	return names, nil
}

// StoredGroups returns the sorted names of the groups that have data in Options.Dir or
// Options.Store, so that a program can open them again after a restart. The directory may be in use
// by this actor system. A directory that does not exist has no groups.
//
// Pass the same options as to [Open]. With Options.Heal, StoredGroups repairs a corrupted
// directory. The result includes the groups that a repair has emptied, unless another process
// reports that they were deleted.
//
// Joining a group takes several round trips, so open many groups concurrently.
func StoredGroups(system *actor.ActorSystem, o Options) ([]string, error) {
	if (o.Dir == "") == (o.Store == nil) {
		return nil, errors.New("raftactor: listing the stored groups: set either Dir or Store")
	}
	if _, err := os.Stat(o.Dir); o.Dir != "" && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	founders, _ := o.members() // Open reports invalid options
	peers := o.peers(system, "", founders)
	peers.Connect = func() (*resources.Set, error) { return o.openClientResources(system) }
	res, err := resources.Open(system, resources.Config{
		Dir: o.Dir, Store: o.Store, Heal: o.Heal, Peers: peers, Logger: o.Logger,
	})
	if err == nil {
		names, err = res.Groups()
		err = errors.Join(err, res.Close(context.Background()))
	}
	if err != nil {
		return nil, fmt.Errorf("raftactor: listing the stored groups: %w", err)
	}
	return slices.DeleteFunc(names, registry.Of(system).IsErasing), nil
}

// Delete deletes the group with its data in all processes, and closes this value. Call it on any
// member, even a failed one, or on a client with a member's certificate. Delete needs a leader. The
// exception is a group that has no leader because too many members have stopped with an error, such
// as a panic in the apply function.
//
// All members end with [ErrDeleted]. Each process keeps a tombstone, a small file in the
// subdirectory "deleted" of Options.Dir. A member that is down or partitioned learns of the
// deletion from these files when it returns. Until then, it can neither continue the group nor
// disturb a new group of the same name. You can remove a tombstone when no member of its group is
// left.
//
// If Delete returns nil, the member of this value has ended. After an error that matches
// [raft.ErrUnknown], the group may still run with fewer members. When all processes answer, call
// Delete again in a process that still has its member. If ctx ends after the group is deleted, the
// remaining members are deleted in the background.
//
// Delete is not a secure erasure: the commands stay in the shared log until its files are reused.
// It does not delete the files of your own state machine. A custom Options.Store needs the method
// Delete(group string, id raft.ID) error.
func (h *handle) Delete(ctx context.Context) error { return h.self.Delete(ctx) }

// Drain transfers the leaderships of all groups in an actor system to other processes, so that this
// process can stop without an election. Its members keep voting and serving. Until [Resume] or a
// restart, they do not try to become leaders, even if Drain has returned an error. If one of them
// is elected anyway, it passes the leadership on as soon as another member is healthy.
//
// If a member has lost its leadership in the last 30 s, Drain waits for the next leader. It stops
// waiting if no quorum replies within 3 s.
func Drain(ctx context.Context, system *actor.ActorSystem) error {
	return member.Drain(ctx, system)
}

// Resume ends a [Drain].
func Resume(system *actor.ActorSystem) { member.Resume(system) }

// RemoveProcess removes the members at an address from all groups that run in an actor system. The
// process at that address may be lost for good, or may be this one. Its members keep their data.
//
// If the removal fails in one group, RemoveProcess continues with the others. Call it again for the
// rest.
//
// If no group has a member at the address, the error matches [raft.ErrFailedPrecondition]. You get
// the same error if the member has moved, or if a different member now has that address.
func RemoveProcess(ctx context.Context, system *actor.ActorSystem, address string) error {
	return member.RemoveProcess(ctx, system, address)
}
