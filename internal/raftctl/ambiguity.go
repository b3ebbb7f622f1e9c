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

// checkUnambiguous returns an error if two processes in --at list a group with different ids, and
// neither member is superseded. It also fails if all are silent, so that the command does not wait
// for them a second time.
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
		if (name == everyGroup || name == listed) && p.compareIDs(listed, found[listed]) != nil {
			at, _ := p.rivals(listed)
			if err := p.compareIDs(listed, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareIDs returns an error if two of some processes list a group with different ids.
func (p *processes) compareIDs(name string, at []string) error {
	at = slices.DeleteFunc(slices.Clone(at), func(a string) bool { return p.idAt(a, name) == 0 })
	for _, address := range at {
		if p.idAt(address, name) != p.idAt(at[0], name) {
			return &ambiguityError{name, at[0], address}
		}
	}
	return nil
}

// rivals returns the addresses in --at without those whose member of a group is superseded, and
// whether one of the others knows a leader.
func (p *processes) rivals(name string) (at []string, hasLeader bool) {
	at = slices.DeleteFunc(slices.Clone(p.At), func(a string) bool { return p.idAt(a, name) == 0 })
	c, release := p.client(name, at)
	defer release()
	for _, r := range c.survey().Each(c.ctx, group.MembersAt(name, at...)) {
		if raftstatus.Has(r.Status, raft.Problem_SUPERSEDED) {
			at = slices.DeleteFunc(at, func(a string) bool { return a == r.Member.Address })
		} else {
			hasLeader = hasLeader || r.Status.GetLeader() != 0
		}
	}
	return at, hasLeader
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
// fails only if that might hit a group with a leader in the place of another.
func (p *processes) checkForcedDeletion(name string) error {
	err := p.checkUnambiguous(name)
	if _, isAmbiguous := errors.AsType[*ambiguityError](err); isAmbiguous {
		if _, hasLeader := p.rivals(name); !hasLeader {
			return nil
		}
	}
	return err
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
