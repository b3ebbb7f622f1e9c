package dial

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/observe/raftstatus"
)

// The addresses in --at may lead to two different groups with the same name, and raftctl cannot
// know which one the operator means. Backups, and commands that change something, therefore check
// first that the name is unambiguous.

// An AmbiguityError names two addresses with different groups of one name.
type AmbiguityError struct{ group, first, second string }

// Fact returns the text of the error without its remedy.
func (e *AmbiguityError) Fact() string {
	return fmt.Sprintf("%s and %s have different groups of the name %q", e.first, e.second, e.group)
}

func (e *AmbiguityError) Error() string {
	return e.Fact() + ": one may belong to another cluster, or be left over from a recovery, a " +
		"restore or a deletion. Nothing has been changed: look at each with raftctl status, and " +
		"repeat the command with only the addresses of the group that you mean in --at"
}

// everyGroup is the name with which CheckUnambiguous checks all groups.
const everyGroup = ""

// CheckUnambiguous returns an error if two processes in --at list the group name with different
// group IDs. It also fails if no process answers, so that the command does not wait for them a
// second time.
func (p *Processes) CheckUnambiguous(name string) error { return p.checkUnambiguousAt(name, p.At) }

func (p *Processes) checkUnambiguousAt(name string, addresses []string) error {
	if len(addresses) == 1 {
		return nil
	}
	found, err := p.GroupsAt(addresses)
	hasAnswered := func(address string) bool {
		_, err := p.List(address)
		return !errors.Is(err, errSilent)
	}
	if !slices.ContainsFunc(addresses, hasAnswered) {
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
				return &AmbiguityError{listed, at[0], address}
			}
		}
	}
	return nil
}

// idAt returns the id with which a process has listed a group, or zero.
func (p *Processes) idAt(address, name string) uint64 {
	list, _ := p.List(address)
	if k, ok := slices.BinarySearch(list.GetNames(), name); ok {
		return list.Groups[k].GroupId
	}
	return 0
}

// ownStatuses returns the status of a group's member at each address in --at that has one.
func (p *Processes) ownStatuses(name string) map[string]*raft.Status {
	at := slices.DeleteFunc(slices.Clone(p.At), func(a string) bool { return p.idAt(a, name) == 0 })
	c, release := p.Client(name, at)
	defer release()
	statuses := map[string]*raft.Status{}
	for _, r := range c.Survey().Each(c.Ctx, group.MembersAt(name, at...)) {
		statuses[r.Member.Address] = r.Status
	}
	return statuses
}

// ChooseGroup is CheckUnambiguous for a command that changes one group, and returns the addresses
// in --at to use. It resolves one kind of ambiguity: a member that is left over from a group that
// was replaced. It omits the address of a member that reports SUPERSEDED, if the address of one of
// its peers is in --at, and now runs a different group of the same name.
func (p *Processes) ChooseGroup(name string) (at []string, err error) {
	if err := p.CheckUnambiguous(name); !isAmbiguity(err) {
		return p.At, err
	}
	statuses := p.ownStatuses(name)
	at = slices.DeleteFunc(slices.Clone(p.At), func(address string) bool {
		old := statuses[address]
		isTaken := func(peer *raft.MemberInfo) bool {
			id := statuses[peer.Address].GetGroupId()
			return id != 0 && id != old.GroupId
		}
		return raftstatus.Has(old, raft.Problem_SUPERSEDED) &&
			slices.ContainsFunc(old.Members, isTaken)
	})
	return at, p.checkUnambiguousAt(name, at)
}

func isAmbiguity(err error) bool {
	_, ok := errors.AsType[*AmbiguityError](err)
	return ok
}

// ChooseForcedDeletion is ChooseGroup for a forced deletion, which clears away the remains of a
// group. It accepts two groups if neither has a leader.
func (p *Processes) ChooseForcedDeletion(name string) (at []string, err error) {
	if at, err = p.ChooseGroup(name); !isAmbiguity(err) {
		return at, err
	}
	for _, s := range p.ownStatuses(name) {
		if s.GetLeader() != 0 {
			return nil, err
		}
	}
	return at, nil
}

// CheckRemoval is CheckUnambiguous for the groups that a removal of a process may change. It allows
// different groups of one name if none of them has a member at address, such as a group that each
// process has for itself.
func (p *Processes) CheckRemoval(address string) error {
	if err := p.CheckUnambiguous(everyGroup); !isAmbiguity(err) {
		return err
	}
	isThere := func(m *raft.MemberInfo) bool { return m.Address == address }
	found, _ := p.GroupsAt(p.At) // cannot fail: two processes have already answered
	for _, name := range slices.Sorted(maps.Keys(found)) {
		err := p.CheckUnambiguous(name)
		if err == nil {
			continue
		}
		for _, s := range p.ownStatuses(name) {
			if s == nil || slices.ContainsFunc(s.Members, isThere) {
				return err
			}
		}
	}
	return nil
}

// Change calls do with a client of the group, for a command that changes the group. It first checks
// that --at leads to only one group of that name.
func (c OneGroup) Change(do func(*GroupClient) error) error {
	return c.Connect(func(p *Processes) error {
		at, err := p.ChooseGroup(c.Group)
		if err != nil {
			return err
		}
		client, release := p.Client(c.Group, at)
		defer release()
		return do(client)
	})
}
