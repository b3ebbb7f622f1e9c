package manage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/raftpb"
)

// stopWarnings collects the reasons not to stop a process.
type stopWarnings struct {
	all []string
	// obstacle is the first warning that a group may need the process, or that the process would
	// not start again. Otherwise nil.
	obstacle error
}

func (w *stopWarnings) add(format string, args ...any) {
	w.all = append(w.all, fmt.Sprintf(format, args...))
}

func (w *stopWarnings) addObstacle(format string, args ...any) {
	w.add(format, args...)
	w.obstacle = cmp.Or(w.obstacle, fmt.Errorf(format, args...))
}

// warnBeforeStop returns warnings for the groups that would not work without the process at an
// address, and for those whose member there may not start again. distant is the result of
// distantVoters before the drain.
func warnBeforeStop(
	p *dial.Processes, address string, distant map[string][]uint64,
) (w stopWarnings) {
	list, err := p.List(address)
	if err != nil {
		return stopWarnings{obstacle: err} // the drain has failed for the same reason
	}
	hasFailed := func(k int) bool { return list.Groups[k].Failure != "" }
	checks := make([]stopCheck, len(list.Names))
	parallel.Each(len(list.Names), dial.StatusesAtOnce, func(k int) {
		if name := list.Names[k]; hasFailed(k) { // a failed member is already of no use
			checks[k].group, _ = p.Statuses(name, []string{address})
		} else {
			checks[k] = checkStop(p, name, address, distant[name])
		}
	})
	var unknown []string
	var members []*raftpb.Status
	needing := map[string][]string{} // group names by what they would lack
	for k, check := range checks {
		if lack := check.describeLack(); lack != "" {
			needing[lack] = append(needing[lack], list.Names[k])
		} else if check.isUnknown {
			unknown = append(unknown, list.Names[k])
		}
		if check.group != nil && !hasFailed(k) { // otherwise Own is a member in a different process
			members = append(members, check.group.Own)
		}
	}
	for _, lack := range slices.Sorted(maps.Keys(needing)) {
		w.addObstacle("do not stop %s yet: without it, %s would have %s: %s", address,
			print.Count(len(needing[lack]), "group"), lack, print.FirstNames(needing[lack]))
	}
	w.addNextStart(address, members)
	w.addOutvoted(address, members)
	if len(unknown) > 0 {
		w.addObstacle("it is unknown whether %s can do without %s, because too few members "+
			"answer raftctl, or store and apply commands in time: %s",
			print.Count(len(unknown), "group"),
			address, print.FirstNames(unknown))
	}
	return w
}

// addNextStart adds warnings for the members at an address that may fail to start again.
func (w *stopWarnings) addNextStart(address string, members []*raftpb.Status) {
	warn := func(problem raftpb.Problem_Kind, obstacle string) {
		var names []string
		for _, s := range members {
			if raftstatus.Has(s, problem) {
				names = append(names, s.Group)
			}
		}
		if len(names) > 0 {
			w.add("read the problem %v of %s before you stop %s, because a member with %s "+
				"would not start again: %s", problem, print.Count(len(names), "group"), address,
				obstacle,
				print.FirstNames(names))
		}
	}
	warn(raftpb.Problem_SNAPSHOT_FAILED, "a corrupted snapshot")
	warn(raftpb.Problem_TRANSPORT, "unusable certificate files")
	for _, s := range members {
		for _, p := range s.GetProblems() {
			if p.PreventsStart {
				w.addStartObstacle(address, fmt.Sprintf("group %q: %s", s.Group, p.Detail))
				return
			}
		}
	}
}

// addOutvoted adds a warning for the members at an address whose state differs from the quorum's.
// Their state may be the correct one, and may exist only in memory.
func (w *stopWarnings) addOutvoted(address string, members []*raftpb.Status) {
	var names []string
	for _, s := range members {
		if raftstatus.IsOutvoted(s) {
			names = append(names, s.Group)
		}
	}
	if len(names) > 0 {
		w.add("run raftctl snapshot before you stop %s, which is outvoted in %s, and may have "+
			"the only right state: %s", address, print.Count(len(names), "group"),
			print.FirstNames(names))
	}
}

func (w *stopWarnings) addStartObstacle(address, reason string) {
	w.addObstacle("do not stop %s, which would not start again: %s", address, reason)
}

// distantVoters returns, by group, the voters whose round trip these leaders have found too long.
// After the drain, a new leader would need seconds to measure that again. If a majority of a
// group's voters is distant, the group is omitted, because the slow link is probably the leader's
// own.
func distantVoters(leaders map[string]*raftpb.Status) map[string][]uint64 {
	distant := map[string][]uint64{}
	for name, s := range leaders {
		var ids []uint64
		voters := raftstatus.Voters(s)
		for _, m := range voters {
			if m.Distant {
				ids = append(ids, m.Id)
			}
		}
		if len(ids) <= len(voters)/2 {
			distant[name] = ids
		}
	}
	return distant
}
