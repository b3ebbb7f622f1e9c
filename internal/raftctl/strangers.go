package raftctl

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor/raftpb"
)

// A command for all groups follows the addresses that members advertise. From where raftctl runs,
// an advertised address may lead to a different cluster, whose groups the command must leave alone.
// A process outside --at is therefore left out, with this error, unless it shares a group ID with
// the groups that were found.

var errStranger = errors.New("it shares no group with the processes in --at, and may belong to " +
	"another cluster")

// related returns the processes that were asked, except those outside --at that run only groups
// other than the given ones.
func (p *processes) related(groups []surveyed) []string {
	ids := map[uint64]bool{}
	for _, g := range groups {
		if g.err != nil {
			continue
		}
		for _, s := range g.Answers {
			ids[s.GroupId] = true
		}
	}
	hasID := func(g *raftpb.ListedGroup) bool { return g.GroupId != 0 }
	isShared := func(g *raftpb.ListedGroup) bool { return hasID(g) && ids[g.GroupId] }
	return slices.DeleteFunc(p.asked(), func(address string) bool {
		list, _ := p.list(address)
		return !slices.Contains(p.At, address) && slices.ContainsFunc(list.GetGroups(), hasID) &&
			!slices.ContainsFunc(list.GetGroups(), isShared)
	})
}

// excludeStrangers makes [processes.list] return errStranger for each process that is not related
// to groups.
func (p *processes) excludeStrangers(groups []surveyed) {
	related, asked := p.related(groups), p.asked()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, address := range asked {
		if !slices.Contains(related, address) {
			p.strangers[address] = fmt.Errorf("listing the groups at %s: %w", address, errStranger)
		}
	}
}

// doubtful returns the processes that excludeStrangers has left out, but that may still belong to
// the cluster. A process certainly belongs to a different cluster only if it runs a group with a
// known name and a different ID.
func (p *processes) doubtful(groups []surveyed) []string {
	p.mu.Lock()
	excluded, listings := slices.Sorted(maps.Keys(p.strangers)), maps.Clone(p.listings)
	p.mu.Unlock()
	return slices.DeleteFunc(excluded, func(address string) bool {
		list, _ := listings[address]()
		return slices.ContainsFunc(groups, func(g surveyed) bool {
			k, isListed := slices.BinarySearch(list.GetNames(), g.name)
			return isListed && list.Groups[k].GroupId != 0
		})
	})
}
