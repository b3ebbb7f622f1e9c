package raftctl

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/raftpb"
)

// namedGroupsMax limits the names in a warning.
const namedGroupsMax = 20

// warnBeforeStop names the groups that would not work without the process at an address, and those
// whose member there may not start again.
func (p *processes) warnBeforeStop(out *printer, address string) {
	list, err := p.list(address)
	if err != nil {
		return // the drain has failed for the same reason
	}
	hasFailed := func(k int) bool { return k < len(list.Groups) && list.Groups[k].Failure != "" }
	lacks, failures := make([]string, len(list.Names)), make([]error, len(list.Names))
	lacksSnapshot := make([]bool, len(list.Names))
	parallel.Each(len(list.Names), statusesAtOnce, func(k int) {
		var g *verdict.Group
		if g, failures[k] = p.statuses(list.Names[k], []string{address}); failures[k] == nil {
			own := address
			if !hasFailed(k) { // otherwise another process has answered
				own = g.Own.Address // the operator may have spelled it differently
				lacksSnapshot[k] = raftstatus.Has(g.Own, raftpb.Problem_SNAPSHOT_FAILED)
			}
			lacks[k] = lackWithout(g, own)
		}
	})
	var unknown, withoutSnapshot []string
	needing := map[string][]string{} // by lack
	for k, name := range list.Names {
		if lacksSnapshot[k] {
			withoutSnapshot = append(withoutSnapshot, name)
		}
		if lacks[k] != "" {
			needing[lacks[k]] = append(needing[lacks[k]], name)
		} else if failures[k] != nil && !hasFailed(k) {
			unknown = append(unknown, name)
		}
	}
	for _, lack := range slices.Sorted(maps.Keys(needing)) {
		out.note("do not stop %s yet: without it, %s would have %s: %s", address,
			count(len(needing[lack]), "group"), lack, firstNames(needing[lack]))
	}
	if len(withoutSnapshot) > 0 {
		out.note("read the problem SNAPSHOT_FAILED of %s before you stop %s, because a member "+
			"with a damaged snapshot would not start again: %s",
			count(len(withoutSnapshot), "group"), address, firstNames(withoutSnapshot))
	}
	if len(unknown) > 0 {
		out.note("it is unknown whether %s can do without %s, because no status has arrived: %s",
			count(len(unknown), "group"), address, firstNames(unknown))
	}
}

// lackWithout returns what a group has now, and would lack without the process at an address, or
// "". Only voters that have just answered count, because the leader notices a loss late. Those with
// full disks store no commands, but their majority still serves reads.
func lackWithout(g *verdict.Group, address string) string {
	var now, rest raftstatus.Tally
	answering, answeringElsewhere := 0, 0
	for _, m := range raftstatus.Voters(g.Best) {
		s, fault := g.Answers[m.Id], raftstatus.Absent
		if s != nil {
			fault = g.FaultOf(m)
		}
		if now.Add(fault); fault != raftstatus.Absent {
			answering++
		}
		if s != nil && s.Address == address {
			fault = raftstatus.Absent
		}
		if rest.Add(fault); fault != raftstatus.Absent {
			answeringElsewhere++
		}
	}
	needed := now.Needed()
	switch {
	case now.Storing >= needed && rest.Storing < needed,
		answering >= needed && answeringElsewhere < needed:
		return "no majority"
	case now.Spare() >= 0 && rest.Applying == 0:
		return "no member that applies commands"
	}
	return ""
}

func firstNames(names []string) string {
	if len(names) <= namedGroupsMax {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:namedGroupsMax], ", "),
		len(names)-namedGroupsMax)
}
