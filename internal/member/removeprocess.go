package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/parallel"
)

// removalsMax limits the groups from which a process is removed at a time.
const removalsMax = 64

// RemoveProcess removes the members at an address from all groups of an actor system.
func RemoveProcess(ctx context.Context, system *actor.ActorSystem, address string) error {
	if address == "" {
		return errors.New("raftactor: removing a process: the address is empty, want HOST:PORT")
	}
	members := Members(system)
	failed := systemStates.Of(system).inPhase(phaseFailed)
	for _, m := range slices.SortedFunc(slices.Values(failed), byNameAndID) {
		isThere := func(other *raft.MemberInfo) bool { return other.Address == address }
		if slices.ContainsFunc(m.currentStatus().GetMembers(), isThere) {
			members = append(members, m) // so that the error names its group
		}
	}
	failures := make([]error, len(members))
	var isFound atomic.Bool
	parallel.Each(len(members), removalsMax, func(k int) {
		isMember, err := members[k].RemoveAt(ctx, address)
		if isMember {
			isFound.Store(true)
		}
		if err != nil {
			failures[k] = fmt.Errorf("group %q: %w", members[k].Name(), err)
		}
	})
	failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil })
	switch {
	case len(failures) > 0:
		return fmt.Errorf("raftactor: removing %s has failed in %d of %d groups, first in %w",
			address, len(failures), len(members), failures[0])
	case !isFound.Load():
		return fmt.Errorf("raftactor: removing %s: %w: no group has a member at this address",
			address, raft.ErrFailedPrecondition)
	}
	return nil
}
