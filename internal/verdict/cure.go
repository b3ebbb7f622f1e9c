package verdict

import (
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// A probe of a process stands for all its groups. If a cause that all members of one group have in
// common failed it, it would fail in all their processes, and the other groups would lose them. The
// methods in this file recognize such causes.

// FailsEverywhere reports whether a restart would only repeat the failure of a member: no other
// member has got further, and the machine has failed, or another member has for the same reason.
// Own is the last status of the failed member.
func (g *Group) FailsEverywhere(reason string) bool {
	for id, s := range g.Answers {
		if id != g.Own.Id && s.AppliedIndex >= max(g.Own.CommitIndex, 1) {
			return false
		}
	}
	isSame := func(p Problem) bool { return p.Detail == reason }
	return strings.Contains(reason, machineMark) || slices.ContainsFunc(g.failures(), isSame)
}

// IsUnreadyEverywhere reports whether no member serves, and none is about to. It reports false if
// the member that was asked first has yet to become a part of the group: an orchestrator must not
// stop the next process then.
func (g *Group) IsUnreadyEverywhere() bool {
	isOutside := raftstatus.Has(g.Own, raft.Problem_INCARNATION_REJECTED,
		raft.Problem_STORAGE_OUTDATED, raft.Problem_FOUNDING)
	if isOutside || g.Own.GroupId == 0 && !raftstatus.Has(g.Own, raft.Problem_STOPPED) {
		return false
	}
	electing := 0
	for id, s := range g.Answers {
		if isReady(s) {
			return false
		}
		if raftstatus.Member(g.Best, id).GetVoter() && lacksOnlyALeader(s) {
			electing++
		}
	}
	return electing <= len(raftstatus.Voters(g.Best))/2
}

// lacksOnlyALeader reports whether an election would make a member ready.
func lacksOnlyALeader(s *raft.Status) bool {
	endsWithElection := func(p *raft.Problem) bool {
		return p.Kind == raft.Problem_NO_LEADER || p.Kind == raft.Problem_CATCHING_UP ||
			p.Kind == raft.Problem_AWAITING_VOTE
	}
	others := slices.DeleteFunc(slices.Clone(s.Problems), endsWithElection)
	return isReady(&raft.Status{Problems: others})
}
