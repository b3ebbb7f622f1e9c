package raftctl

import (
	"fmt"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
)

// namedGroupsMax limits the names in a warning.
const namedGroupsMax = 20

// warnOfLostMajorities names the groups that need the process at an address for their majority.
func (p *processes) warnOfLostMajorities(out *printer, address string) {
	list, err := p.list(address)
	if err != nil {
		return // the drain has failed for the same reason
	}
	isNeeded, failures := make([]bool, len(list.Names)), make([]error, len(list.Names))
	parallel.Each(len(list.Names), statusesAtOnce, func(k int) {
		g, err := p.statuses(list.Names[k], []string{address})
		isNeeded[k], failures[k] = err == nil && needsOwnProcess(g), err
	})
	hasFailed := func(k int) bool { return k < len(list.Groups) && list.Groups[k].Failure != "" }
	var needing, unknown []string
	for k, name := range list.Names {
		if isNeeded[k] {
			needing = append(needing, name)
		} else if failures[k] != nil && !hasFailed(k) {
			unknown = append(unknown, name)
		}
	}
	if len(needing) > 0 {
		out.note("do not stop %s yet: without it, %s would have no majority: %s", address,
			count(len(needing), "group"), firstNames(needing))
	}
	if len(unknown) > 0 {
		out.note("it is unknown whether %s can do without %s, because no status has arrived: %s",
			count(len(unknown), "group"), address, firstNames(unknown))
	}
}

// needsOwnProcess reports whether the process that was asked first has a voter of a group, and the
// working voters in other processes are no majority.
func needsOwnProcess(g *verdict.Group) bool {
	voters, own, others := 0, 0, 0
	for _, m := range g.Best.Members {
		if !m.Voter {
			continue
		}
		voters++
		switch s := g.Answers[m.Id]; {
		case s == nil:
		case s.Address == g.Own.Address:
			own++
		case raftstatus.IsIncarnation(m, s) && m.Contact != raft.MemberInfo_UNREACHABLE &&
			!raftstatus.Has(s, raft.Problem_STALLED, raft.Problem_STORAGE_STALLED,
				raft.Problem_STORAGE_OUTDATED, raft.Problem_DISK_FULL):
			others++
		}
	}
	return own > 0 && others <= voters/2
}

func firstNames(names []string) string {
	if len(names) <= namedGroupsMax {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:namedGroupsMax], ", "),
		len(names)-namedGroupsMax)
}
