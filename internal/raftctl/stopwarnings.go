package raftctl

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/raftpb"
)

// namedGroupsMax limits the names in a warning.
const namedGroupsMax = 20

// settlePause is the time between two questions to voters that are behind.
const settlePause = 100 * time.Millisecond

// warnBeforeStop names the groups that would not work without the process at an address, and those
// whose member there may not start again. distant is the result of distantVoters before the drain.
func (p *processes) warnBeforeStop(out *printer, address string, distant map[string][]uint64) {
	list, err := p.list(address)
	if err != nil {
		return // the drain has failed for the same reason
	}
	hasFailed := func(k int) bool { return k < len(list.Groups) && list.Groups[k].Failure != "" }
	lacks, isUnknown := make([]string, len(list.Names)), make([]bool, len(list.Names))
	members, hanging := make([]*raftpb.Status, len(list.Names)), make([][]string, len(list.Names))
	parallel.Each(len(list.Names), statusesAtOnce, func(k int) {
		g, isSettled, err := p.settledStatuses(list.Names[k], address)
		if err != nil {
			isUnknown[k] = !hasFailed(k)
			return
		}
		for _, m := range g.Best.Members {
			m.Distant = m.Distant || slices.Contains(distant[list.Names[k]], m.Id)
		}
		own := address
		if !hasFailed(k) { // otherwise another process has answered
			own = g.Own.Address // the operator may have spelled it differently
			members[k] = g.Own
		}
		lacks[k], hanging[k] = lackWithout(g, own), hangingCandidates(g)
		isUnknown[k] = !hasFailed(k) && (!isSettled || mayStillServe(g))
	})
	var unknown []string
	needing := map[string][]string{} // by lack
	for k, name := range list.Names {
		if lacks[k] != "" {
			needing[lacks[k]] = append(needing[lacks[k]], name)
		} else if isUnknown[k] {
			unknown = append(unknown, name)
		}
	}
	for _, lack := range slices.Sorted(maps.Keys(needing)) {
		out.note("do not stop %s yet: without it, %s would have %s: %s", address,
			count(len(needing[lack]), "group"), lack, firstNames(needing[lack]))
	}
	for _, older := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(hanging...)))) {
		out.note("drain or restart %s now: it runs an older release, which takes and keeps "+
			"leaderships although a machine there is stalled", older)
	}
	warnOfNextStart(out, address, members)
	if len(unknown) > 0 {
		out.note("it is unknown whether %s can do without %s, because too few members answer "+
			"raftctl, or store and apply commands in time: %s", count(len(unknown), "group"),
			address, firstNames(unknown))
	}
}

// warnOfNextStart names the members at an address that may not start again. A status may be nil.
func warnOfNextStart(out *printer, address string, members []*raftpb.Status) {
	warn := func(problem raftpb.Problem_Kind, obstacle string) {
		var names []string
		for _, s := range members {
			if raftstatus.Has(s, problem) {
				names = append(names, s.Group)
			}
		}
		if len(names) > 0 {
			out.note("read the problem %v of %s before you stop %s, because a member with %s "+
				"would not start again: %s", problem, count(len(names), "group"), address, obstacle,
				firstNames(names))
		}
	}
	warn(raftpb.Problem_SNAPSHOT_FAILED, "a damaged snapshot")
	warn(raftpb.Problem_TRANSPORT, "unusable certificate files")
}

// distantVoters returns the voters that are far from these leaders, by group. Their successors need
// seconds to notice the same. It omits a distant majority, for which the slow link is probably that
// of the leader.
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

// settledStatuses asks the members of a group until the other voters have stored and applied what
// the group had at first. A disk or a machine that has just begun to hang reports no stall yet.
func (p *processes) settledStatuses(
	name, address string,
) (_ *verdict.Group, isSettled bool, _ error) {
	last, end := uint64(0), time.Time{}
	for {
		g, err := p.statuses(name, []string{address})
		if err != nil {
			return nil, false, err
		}
		if end.IsZero() {
			last, end = g.Best.LastIndex, time.Now().Add(p.patience())
		}
		last = min(last, g.Best.LastIndex) // a new leader may have dropped entries
		isSettled = !awaitsDisks(g, last) && !awaitsMachines(g, min(last, g.Best.CommitIndex))
		if isSettled || time.Now().After(end) {
			return g, isSettled, nil
		}
		time.Sleep(settlePause)
	}
}

// awaitsDisks reports whether the other voters seem able to store an entry as a majority, but have
// not done so yet. Only a leader knows that.
func awaitsDisks(g *verdict.Group, index uint64) bool {
	voters, able, done := raftstatus.Voters(g.Best), 0, 0
	for _, m := range voters {
		if m.Id == g.Own.Id || !confirmedFault(g, m).Stores() {
			continue
		}
		if able++; g.Leader != nil && m.MatchIndex >= index {
			done++
		}
	}
	return able > len(voters)/2 && done <= len(voters)/2
}

// awaitsMachines reports whether another voter seems able to apply an entry, but none has yet.
// Each of the olderCandidates has to apply it.
func awaitsMachines(g *verdict.Group, index uint64) bool {
	able := slices.DeleteFunc(raftstatus.Voters(g.Best), func(m *raftpb.MemberInfo) bool {
		return m.Id == g.Own.Id || !confirmedFault(g, m).Applies()
	})
	isDone := func(m *raftpb.MemberInfo) bool { return g.Answers[m.Id].AppliedIndex >= index }
	isLate := func(s *raftpb.Status) bool { return s.AppliedIndex < index && !isMachineStalled(s) }
	return len(able) > 0 && !slices.ContainsFunc(able, isDone) ||
		slices.ContainsFunc(olderCandidates(g), isLate)
}

// lackWithout returns what a group has now, and would lack without the process at an address, or
// "". Only voters that have just answered count, because the leader notices a loss late. Those with
// full disks store no commands, but their majority still serves reads.
func lackWithout(g *verdict.Group, address string) string {
	var now, rest raftstatus.Tally
	answering, answeringElsewhere := 0, 0
	for _, m := range raftstatus.Voters(g.Best) {
		s, fault := g.Answers[m.Id], confirmedFault(g, m)
		if now.Add(m, fault); fault != raftstatus.Absent {
			answering++
		}
		if s != nil && s.Address == address {
			fault = raftstatus.Absent
		}
		if rest.Add(m, fault); fault != raftstatus.Absent {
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
	case now.Spare() >= 0 && (rest.Eligible == 0 || rest.Electing < needed):
		return "to rely on a voter with a slow or broken link"
	case now.Spare() >= 0 && rest.Storing < now.Storing && countWithRoom(g, address) < needed:
		return "to rely on a voter with a nearly full disk"
	}
	return ""
}

// olderCandidates returns the other voters that would lead even if their machines hung.
func olderCandidates(g *verdict.Group) (older []*raftpb.Status) {
	for _, m := range raftstatus.Voters(g.Best) {
		s := g.Answers[m.Id]
		if m.Id != g.Own.Id && raftstatus.LacksFitness(s) &&
			(s == g.Leader || !raftstatus.Has(s, raftpb.Problem_DRAINED)) {
			older = append(older, s)
		}
	}
	return older
}

// hangingCandidates returns the addresses of the olderCandidates whose machines do hang.
func hangingCandidates(g *verdict.Group) (addresses []string) {
	for _, s := range olderCandidates(g) {
		if isMachineStalled(s) {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

func isMachineStalled(s *raftpb.Status) bool {
	return raftstatus.Has(s, raftpb.Problem_MACHINE_STALLED)
}

// countWithRoom counts the voters that store commands and are not about to refuse them, except
// those at an address.
func countWithRoom(g *verdict.Group, except string) (count int) {
	for _, m := range raftstatus.Voters(g.Best) {
		s := g.Answers[m.Id]
		if confirmedFault(g, m).Stores() && s.Address != except &&
			!raftstatus.Has(s, raftpb.Problem_DISK_NEARLY_FULL) {
			count++
		}
	}
	return count
}

// mayStillServe reports whether a group has nothing to lose for lackWithout, but may serve requests
// all the same: thanks to voters that have not answered, or because a sick majority still allows
// reads, backups or small commands.
func mayStillServe(g *verdict.Group) bool {
	var seen raftstatus.Tally
	answering := 0
	for _, m := range raftstatus.Voters(g.Best) {
		fault := confirmedFault(g, m)
		if seen.Add(m, fault); fault != raftstatus.Absent {
			answering++
		}
	}
	followsUnseenLeader := g.Leader == nil && g.Own.Leader != 0
	return seen.Spare() < 0 &&
		(answering >= seen.Needed() || followsUnseenLeader || g.MayBeOutdated())
}

// confirmedFault counts a voter as absent unless it has just answered.
func confirmedFault(g *verdict.Group, m *raftpb.MemberInfo) raftstatus.Fault {
	if g.Answers[m.Id] == nil {
		return raftstatus.Absent
	}
	return g.FaultOf(m)
}

func firstNames(names []string) string {
	if len(names) <= namedGroupsMax {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:namedGroupsMax], ", "),
		len(names)-namedGroupsMax)
}
