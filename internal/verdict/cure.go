package verdict

import (
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/raftpb"
)

// A probe of a process stands for all its groups. If a cause that all members of one group have in
// common failed it, it would fail in all their processes, and the other groups would lose them. The
// methods in this file recognize such causes.

// OutlastsRestart reports whether a restart would not cure the failure of a member, whose last
// status is Own. That is so if the member keeps a state that has diverged. It is also so if its
// machine has failed, and that of another member, too: restarts of both would cost the other
// groups their majority, and seldom help. Otherwise it is so if no member with the same program has
// got further, and the machine has failed, or another member for the same reason.
func (g *Group) OutlastsRestart(own *raftpb.Failure, isDurable bool) bool {
	switch {
	case own.Kind == raftpb.Failure_DIVERGED:
		return isDurable
	case !isDurable && len(g.Own.Members) == 1: // the log ends with the process
		return false
	case isOfMachine(own) && g.HasFailedMachine():
		return true
	}
	for id, s := range g.Answers {
		isCorrected := s.Version > g.Own.Version || raftstatus.Has(s, raft.Problem_SKIPPING)
		if id != g.Own.Id && s.AppliedIndex >= max(g.Own.CommitIndex, 1) && !isCorrected {
			return false
		}
	}
	isSame := func(other failure) bool { return other.Cause == own.Cause }
	return isOfMachine(own) || slices.ContainsFunc(g.failures(), isSame)
}

// HasFailedMachine reports whether the machine of another member is known to have failed.
func (g *Group) HasFailedMachine() bool {
	return slices.ContainsFunc(g.failures(), func(f failure) bool { return isOfMachine(f.Failure) })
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
	// Followers see a backlog at the leader only now and then, but their commands wait as long.
	if raftstatus.Has(g.Leader, raft.Problem_REPLICATION_STALLED) && lacksOnlyCommits(g.Own) {
		return true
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

// lacksOnlyCommits reports whether the end of a backlog would make a member ready.
func lacksOnlyCommits(s *raft.Status) bool {
	others := slices.DeleteFunc(slices.Clone(s.Problems), func(p *raft.Problem) bool {
		return p.Kind == raft.Problem_REPLICATION_STALLED
	})
	return isReady(&raft.Status{Problems: others})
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
