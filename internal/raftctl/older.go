package raftctl

import (
	"slices"

	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/raftpb"
)

// This file contains the warnings of a drain for groups with members of releases 0.2 to 0.4.

// judgeStopWithoutRollCall is judgeStop for a leader of release 0.4 or earlier, which denies the
// request to probe its voters (CheckStop). These leaders notice a lost voter late, so only the
// voters that have just answered raftctl count.
func judgeStopWithoutRollCall(g *verdict.Group) stopCheck {
	check := judgeStop(g, raftstatus.Rank(g.Best, g.Answers).Confirmed())
	check.isUnknown = check.isUnknown || hasLateOlderVoter(g)
	return check
}

// olderCandidates returns the other voters that run release 0.2 or 0.3, and that lead or may be
// elected. They would lead even if their state machines hung, and the leader's CheckStop does not
// cover their state machines. g may be nil.
func olderCandidates(g *verdict.Group) (older []*raftpb.Status) {
	if g == nil {
		return nil
	}
	for _, m := range raftstatus.Voters(g.Best) {
		s := g.Answers[m.Id]
		if m.Id != g.Own.Id && raftstatus.LacksFitness(s) &&
			(s == g.Leader || !raftstatus.Has(s, raftpb.Problem_DRAINED)) {
			older = append(older, s)
		}
	}
	return older
}

// hasLateOlderVoter reports whether the state machine of one of the olderCandidates is late, but
// not yet reported as stalled, so that it may have begun to hang.
func hasLateOlderVoter(g *verdict.Group) bool {
	return slices.ContainsFunc(olderCandidates(g), func(s *raftpb.Status) bool {
		return raftstatus.IsMachineLate(s) && !raftstatus.Has(s, raftpb.Problem_MACHINE_STALLED)
	})
}

// hangingCandidates returns the addresses of the olderCandidates whose state machines are known to
// hang.
func hangingCandidates(g *verdict.Group) (addresses []string) {
	for _, s := range olderCandidates(g) {
		if raftstatus.Has(s, raftpb.Problem_MACHINE_STALLED) {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

// addOlderProcesses adds one warning for each distinct address in hanging: a process of an older
// release whose state machine hangs.
func (w *stopWarnings) addOlderProcesses(hanging []string) {
	for _, address := range slices.Compact(slices.Sorted(slices.Values(hanging))) {
		w.add("drain or restart %s now: it runs an older release, which takes and keeps "+
			"leaderships although a machine there is stalled", address)
	}
}
