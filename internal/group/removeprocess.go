package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/parallel"
)

// removalsMax limits the groups from which a process is removed at a time.
const removalsMax = 64

// RemoveProcess removes the members at an address from all groups that run in an actor system.
func RemoveProcess(ctx context.Context, system *actor.ActorSystem, address string) error {
	if address == "" {
		return errors.New("raftactor: removing a process: the address is empty, want HOST:PORT")
	}
	members := Members(system)
	failures := make([]error, len(members))
	var isFound atomic.Bool
	parallel.Each(len(members), removalsMax, func(k int) {
		isMember, err := members[k].RemoveAt(ctx, address)
		if isMember {
			isFound.Store(true)
		}
		if err != nil {
			failures[k] = fmt.Errorf("group %q: %w", members[k].name, err)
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

// RemoveAt removes the member at an address, and reports whether the group had one.
func (m *Member) RemoveAt(ctx context.Context, address string) (isMember bool, err error) {
	isThere := func(other *raft.MemberInfo) bool { return other.Address == address }
	for pause := pauseMin; ; pause = min(2*pause, pauseMax) {
		s, err := m.Status(ctx)
		if err != nil {
			return isMember, err
		}
		// The leader decides, because another member may have missed a change.
		if s, err = m.findLeader(ctx, s); err == nil {
			k := slices.IndexFunc(s.Members, isThere)
			if k < 0 {
				return isMember, nil
			}
			isMember, err = true, m.removeBy(ctx, s, s.Members[k].Id)
			if err == nil || errors.Is(err, raft.ErrDenied) ||
				errors.Is(err, raft.ErrFailedPrecondition) {
				return true, err
			}
		}
		if sleep(ctx, pause) != nil {
			return isMember, err
		}
	}
}

// removeBy asks the leader to remove a member.
func (m *Member) removeBy(ctx context.Context, leader *raft.Status, id uint64) error {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	client := m.newClient(m.peer(leader, leader.Id))
	defer client.Close()
	if err := client.RemoveMember(ctx, raft.ID(id)); !keeper.IsNotAMember(err) {
		return err
	}
	return nil
}
