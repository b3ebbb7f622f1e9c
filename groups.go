package raftactor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/member"
)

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
	addresses := host.SplitList(address)
	if len(addresses) != 1 || checkAddresses(address) != nil {
		return nil, fmt.Errorf("raftactor: listing the groups at %q: want one HOST:PORT", address)
	}
	h, err := o.openClientHost(system)
	if err != nil {
		return nil, fmt.Errorf("raftactor: listing the groups at %s: %w", address, err)
	}
	list, err := group.ListAt(ctx, system, addresses[0])
	var names []string
	if err == nil {
		names = member.WithoutDeleted(ctx, system, o.Dir, addresses[0], list)
	}
	if err = errors.Join(err, h.Close(ctx)); err != nil {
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
	peers.Connect = func() (*host.Host, error) { return o.openClientHost(system) }
	h, err := host.Open(system, host.Config{
		Dir: o.Dir, Store: o.Store, Heal: o.Heal, Peers: peers, Logger: o.Logger,
	})
	if err == nil {
		names, err = h.Groups()
		err = errors.Join(err, h.Close(context.Background()))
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
