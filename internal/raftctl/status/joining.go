package status

import (
	"fmt"
	"slices"

	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// checkOpened returns an error if a process in --at answers, and lists no group. A process answers
// from the start of its first Open, but lists the group only when its member has joined.
func checkOpened(p *dial.Processes) error {
	for _, address := range p.At {
		if list, err := p.List(address); err == nil && len(list.Names) == 0 {
			return fmt.Errorf("%s has no group yet: read its log, or take it out of --at", address)
		}
	}
	return nil
}

// checkPartitioned returns an error if a process in --at has registered durable grains, but none of
// the groups is a partition that stores them.
func checkPartitioned(p *dial.Processes, groups []dial.GroupStatus) error {
	partitions, _ := dial.PartitionsIn(groups)
	for _, address := range p.At {
		if list, _ := p.List(address); list.GetExpectsPartitions() && len(partitions) == 0 {
			return fmt.Errorf("%s has durable kinds, and their partitions do not exist yet: start "+
				"all founders with these kinds", address)
		}
	}
	return nil
}

// warnOfAbsences warns about each process in --at that runs no member of some of the groups. That
// is only a warning, and no reason to wait: raftctl cannot know whether the process's program will
// ever open those groups.
func warnOfAbsences(out *print.Printer, p *dial.Processes, groups []dial.GroupStatus) {
	for _, address := range p.At {
		list, err := p.List(address)
		if err != nil {
			continue
		}
		var absent []string
		for _, g := range groups {
			if _, isListed := slices.BinarySearch(list.Names, g.Name); !isListed {
				absent = append(absent, g.Name)
			}
		}
		if len(absent) > 0 {
			out.Note("%s has no member of %s: %s; if it is still joining, repeat the command",
				address, print.Count(len(absent), "group"), print.FirstNames(absent))
		}
	}
}

// warnOfOutsiders reports the addresses in --at that belong to no member of the group.
func warnOfOutsiders(out *print.Printer, c *dial.GroupClient, g *verdict.Group) {
	known := map[string]bool{}
	for _, s := range g.Answers {
		known[s.Address] = true
	}
	for _, m := range g.Best.Members {
		known[m.Address] = true
	}
	for _, address := range c.At {
		if !known[address] {
			out.Note("no member has the address %s; if that process is still joining, repeat the "+
				"command", address)
		}
	}
}
