package raftctl

import (
	"fmt"
	"slices"

	"example.com/raftactor/internal/group/verdict"
)

// checkOpened returns an error if a process in --at answers, and lists no group. A process answers
// from the start of its first Open, but lists the group only when its member has joined.
func (p *processes) checkOpened() error {
	for _, address := range p.At {
		if list, err := p.list(address); err == nil && len(list.Names) == 0 {
			return fmt.Errorf("%s has no group yet: read its log, or take it out of --at", address)
		}
	}
	return nil
}

// checkPartitioned returns an error if a process in --at has registered durable grains, but none of
// the groups is a partition that stores them.
func (p *processes) checkPartitioned(groups []surveyed) error {
	partitions, _ := partitionsIn(groups)
	for _, address := range p.At {
		if list, _ := p.list(address); list.GetExpectsPartitions() && len(partitions) == 0 {
			return fmt.Errorf("%s has durable kinds, and their partitions do not exist yet: start "+
				"all founders with these kinds", address)
		}
	}
	return nil
}

// warnOfAbsences warns about each process in --at that runs no member of some of the groups. That
// is only a warning, and no reason to wait: raftctl cannot know whether the process's program will
// ever open those groups.
func (p *processes) warnOfAbsences(out *printer, groups []surveyed) {
	for _, address := range p.At {
		list, err := p.list(address)
		if err != nil {
			continue
		}
		var absent []string
		for _, g := range groups {
			if _, isListed := slices.BinarySearch(list.Names, g.name); !isListed {
				absent = append(absent, g.name)
			}
		}
		if len(absent) > 0 {
			out.note("%s has no member of %s: %s; if it is still joining, repeat the command",
				address, count(len(absent), "group"), firstNames(absent))
		}
	}
}

// warnOfOutsiders reports the addresses in --at that belong to no member of the group.
func (c *groupClient) warnOfOutsiders(out *printer, g *verdict.Group) {
	known := map[string]bool{}
	for _, s := range g.Answers {
		known[s.Address] = true
	}
	for _, m := range g.Best.Members {
		known[m.Address] = true
	}
	for _, address := range c.At {
		if !known[address] {
			out.note("no member has the address %s; if that process is still joining, repeat the "+
				"command", address)
		}
	}
}
