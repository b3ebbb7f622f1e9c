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

// ErrDeleted is the Err of a member whose group was deleted. It is no failure of the process.
var ErrDeleted = group.ErrDeleted

// Groups returns the names of the groups that have a member in an actor system, in order. A member
// that has failed counts until it is closed or deleted.
func Groups(system *actor.ActorSystem) []string { return registry.Of(system).Names() }

// GroupsAt returns the [Groups] of the process at an address. It uses the options for connections,
// as [Connect] does. The other process may have missed a deletion, so GroupsAt omits the groups
// whose tombstones are in Options.Dir, or in a store that this actor system has used.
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

// StoredGroups returns the names of the groups with data in Options.Dir or Options.Store, in order,
// so that a program can open them again after a restart. Groups of this actor system may be using
// the directory. One that does not exist has no groups.
//
// Pass the options of [Open]. With Options.Heal, StoredGroups heals a damaged directory. The result
// includes the groups that a repair has emptied, unless another process shows them to be deleted.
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

// Delete deletes the group with its data, in all processes, and closes this value. The group needs
// a leader, unless it has none because too many members have failed. All members end with
// [ErrDeleted]: one that is down or cut off does so when it reaches another process of the group
// again. Until then, it can neither continue the group nor disturb a new one of this name.
//
// If Delete returns nil, the member of this value has ended. After an error that matches
// [raft.ErrUnknown], the group may run with fewer members: call Delete again. If ctx ends when the
// group is deleted already, the remaining members are deleted in the background.
func (h *handle) Delete(ctx context.Context) error { return h.self.Delete(ctx) }
