package raftctl

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/raftstatus"
)

// The addresses in --at may lead to two groups of one name, and nothing shows which one the
// operator means. So backups, and commands that change something, check that first.

// An ambiguityError names two addresses with different groups of one name.
type ambiguityError struct{ group, first, second string }

func (e *ambiguityError) fact() string {
	return fmt.Sprintf("%s and %s have different groups of the name %q", e.first, e.second, e.group)
}

func (e *ambiguityError) Error() string {
	return e.fact() + ": one may belong to another cluster, or be left over from a recovery, a " +
		"restore or a deletion. Nothing has been changed: look at each with raftctl status, and " +
		"repeat the command with only the addresses of the group that you mean in --at"
}

// everyGroup is the name with which checkUnambiguous checks all groups.
const everyGroup = ""

// checkUnambiguous returns an error if two processes in --at list a group with different ids. It
// also fails if all are silent, so that the command does not wait for them a second time.
func (p *processes) checkUnambiguous(name string) error {
	if len(p.At) == 1 {
		return nil
	}
	found, err := p.groupsAt(p.At)
	hasAnswered := func(address string) bool {
		_, err := p.list(address)
		return !errors.Is(err, errSilent)
	}
	if !slices.ContainsFunc(p.At, hasAnswered) {
		return err
	}
	for _, listed := range slices.Sorted(maps.Keys(found)) {
		if name != everyGroup && name != listed {
			continue
		}
		lacksID := func(address string) bool { return p.idAt(address, listed) == 0 }
		at := slices.DeleteFunc(found[listed], lacksID)
		for _, address := range at {
			if p.idAt(address, listed) != p.idAt(at[0], listed) {
				return &ambiguityError{listed, at[0], address}
			}
		}
	}
	return nil
}

// idAt returns the id with which a process has listed a group, or zero.
func (p *processes) idAt(address, name string) uint64 {
	list, _ := p.list(address)
	if k, ok := slices.BinarySearch(list.GetNames(), name); ok {
		return list.Groups[k].GroupId
	}
	return 0
}

// checkForcedDeletion is checkUnambiguous for the command that clears away what is left over. It
// fails only if that might hit a group with a leader in the place of one that is not superseded.
func (p *processes) checkForcedDeletion(name string) error {
	err := p.checkUnambiguous(name)
	if _, isAmbiguous := errors.AsType[*ambiguityError](err); !isAmbiguous {
		return err
	}
	c, release := p.client(name, p.At)
	defer release()
	ids, hasLeader := map[uint64]bool{}, false
	for _, r := range c.survey().Each(c.ctx, group.MembersAt(name, p.At...)) {
		id := p.idAt(r.Member.Address, name)
		if id != 0 && !raftstatus.Has(r.Status, raft.Problem_SUPERSEDED) {
			ids[id], hasLeader = true, hasLeader || r.Status.GetLeader() != 0
		}
	}
	if hasLeader && len(ids) > 1 {
		return err
	}
	return nil
}

// change is use for a command that changes the group.
func (c oneGroup) change(do func(*groupClient) error) error {
	return c.connect(func(p *processes) error {
		if err := p.checkUnambiguous(c.Group); err != nil {
			return err
		}
		client, release := p.client(c.Group, p.At)
		defer release()
		return do(client)
	})
}
