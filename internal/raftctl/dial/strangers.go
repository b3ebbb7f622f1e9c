package dial

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor/raftpb"
)

// A command for all groups follows the addresses that members advertise. From where raftctl runs,
// an advertised address may lead to a different cluster, whose groups the command must leave alone.
// A process outside --at is therefore left out, with ErrStranger, unless it shares a group ID with
// the groups that were found.

// ErrStranger is the error of [Processes.List] for a process that was left out.
var ErrStranger = errors.New("it shares no group with the processes in --at, and may belong to " +
	"another cluster")

// related returns the processes that were asked, except those outside --at that run only groups
// other than the given ones.
func (p *Processes) related(groups []GroupStatus) []string {
	ids := map[uint64]bool{}
	for _, g := range groups {
		if g.Err != nil {
			continue
		}
		for _, s := range g.Answers {
			ids[s.GroupId] = true
		}
	}
	hasID := func(g *raftpb.ListedGroup) bool { return g.GroupId != 0 }
	isShared := func(g *raftpb.ListedGroup) bool { return hasID(g) && ids[g.GroupId] }
	return slices.DeleteFunc(p.Asked(), func(address string) bool {
		list, _ := p.List(address)
		return !slices.Contains(p.At, address) && slices.ContainsFunc(list.GetGroups(), hasID) &&
			!slices.ContainsFunc(list.GetGroups(), isShared)
	})
}

// excludeStrangers makes [Processes.List] return ErrStranger for each process that is not related
// to groups.
func (p *Processes) excludeStrangers(groups []GroupStatus) {
	related, asked := p.related(groups), p.Asked()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, address := range asked {
		if !slices.Contains(related, address) {
			p.strangers[address] = fmt.Errorf("listing the groups at %s: %w", address, ErrStranger)
		}
	}
}

// Doubtful returns the processes that excludeStrangers has left out, but that may still belong to
// the cluster. A process certainly belongs to a different cluster only if it runs a group with a
// known name and a different ID.
func (p *Processes) Doubtful(groups []GroupStatus) []string {
	p.mu.Lock()
	excluded, listings := slices.Sorted(maps.Keys(p.strangers)), maps.Clone(p.listings)
	p.mu.Unlock()
	return slices.DeleteFunc(excluded, func(address string) bool {
		list, _ := listings[address]()
		return slices.ContainsFunc(groups, func(g GroupStatus) bool {
			k, isListed := slices.BinarySearch(list.GetNames(), g.Name)
			return isListed && list.Groups[k].GroupId != 0
		})
	})
}
