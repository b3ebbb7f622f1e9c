package verdict

import (
	"errors"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// A health probe of a process (/readyz or /livez) covers all its groups. Suppose that a fault
// shared by all members of one group failed the probe. The probe would then fail in all their
// processes, the other groups would lose those processes, and a rollout would never continue. So
// both probes follow one rule:
//
//	The trouble of a member fails the probe of its process, unless the other members show that
//	the effect of the probe would not help.
//
// The effect of /readyz is that callers use another process, and that a rollout waits. The effect
// of /livez is a restart. The methods in this file take Own as the member in trouble. If it has
// failed, Own is its last status.

// FailsReadiness reports whether the unready member g.Own should make /readyz fail for a process
// that also serves other groups. It should if the member lacks data that its group has, or if the
// group can serve requests elsewhere.
//
// hasPeers reports whether one of the process's working groups has a voter in a different process,
// which suggests that the network works. Without that evidence, this process may be cut off, so the
// silence of another member means nothing.
func (g *Group) FailsReadiness(hasPeers bool) bool {
	switch {
	case raftstatus.IsReady(g.Own): // the group is not the cause
		return true
	case hasPeers && g.hasLeft(g.Own): // as in a deletion; waiting would not help
		return false
	case g.lacksData():
		return !hasPeers || !g.isAwaitedEverywhere()
	case !hasPeers && slices.ContainsFunc(g.Best.Members, g.isSilent):
		return true
	}
	return g.servesElsewhere() || g.canElect()
}

// lacksData reports whether Own has yet to join its group and receive its data.
func (g *Group) lacksData() bool {
	return g.Own.GroupId == 0 && !raftstatus.Has(g.Own, raft.Problem_STOPPED) ||
		raftstatus.Has(g.Own, raft.Problem_INCARNATION_REJECTED, raft.Problem_STORAGE_OUTDATED,
			raft.Problem_FOUNDING)
}

// isAwaitedEverywhere reports whether the group does not exist yet on any running member, and Own
// is waiting for its bootstrap or its import. A founder whose directory was emptied looks the same
// until it reaches another founder, so the process of at least one other founder must have replied.
func (g *Group) isAwaitedEverywhere() bool {
	hasReplied := func(m *raft.MemberInfo) bool { return m.Id != g.Own.Id && !g.isSilent(m) }
	return raftstatus.Has(g.Own, raft.Problem_FOUNDING) && g.Own.LastIndex <= 1 &&
		isReadyExceptFor(g.Own, endsWithElection) && !g.isFounded() &&
		slices.ContainsFunc(g.Best.Members, hasReplied)
}

// isSilent reports whether the process of member m has not replied at all, not even that the member
// is stopped.
func (g *Group) isSilent(m *raft.MemberInfo) bool {
	return g.Answers[m.Id] == nil && !errors.Is(g.Errors[m.Id], raft.ErrStopped)
}

// servesElsewhere reports whether the callers of Own would do better at another member.
func (g *Group) servesElsewhere() bool {
	if isReadyExceptFor(g.Own, g.isOfLeader) { // all commands pass through the leader
		return false
	}
	// If Own is merely slow, count only members that are also fit to lead. Equally slow members become
	// unready, and ready again, at slightly different times, so readiness alone would mislead. But a
	// slow member is unfit long before it is unready, and a follower stays unfit for some seconds
	// afterwards.
	isOnlySlow := isReadyExceptFor(g.Own, isDelay)
	for _, s := range g.Answers {
		if raftstatus.IsReady(s) && (!isOnlySlow || s.UnfitReason == "") {
			return true
		}
	}
	return false
}

// canElect reports whether an election is about to make a majority of the voters ready.
func (g *Group) canElect() bool {
	if raftstatus.AwaitsVoter(g.Leader) { // the voter may need hours to catch up
		return false
	}
	voters, electing := raftstatus.Voters(g.Best), 0
	for _, m := range voters {
		s := g.Answers[m.Id]
		if s != nil && !raftstatus.IsReady(s) && isReadyExceptFor(s, endsWithElection) {
			electing++
		}
	}
	return electing > len(voters)/2
}

// isOfLeader reports whether a problem of Own is merely caused by a delay at the leader.
func (g *Group) isOfLeader(p *raft.Problem) bool {
	switch p.Kind {
	case raft.Problem_MACHINE_BEHIND:
		return p.Member != 0
	case raft.Problem_REPLICATION_STALLED:
		return raftstatus.Has(g.Leader, p.Kind) || raftstatus.AwaitsVoter(g.Leader)
	}
	return false
}

func isDelay(p *raft.Problem) bool {
	return p.Kind == raft.Problem_MACHINE_BEHIND || p.Kind == raft.Problem_MACHINE_STALLED ||
		p.Kind == raft.Problem_OVERLOADED
}

func endsWithElection(p *raft.Problem) bool {
	return p.Kind == raft.Problem_NO_LEADER || p.Kind == raft.Problem_CATCHING_UP ||
		p.Kind == raft.Problem_AWAITING_VOTE
}

// FailsLiveness reports whether a failed member should make /livez fail, so that its process is
// restarted. It should, unless the failure would come back after the restart. isDurable reports
// whether the member's log outlives the process. If the process has no live group, a restart harms
// no group, and is worth a try in case of doubt.
func (g *Group) FailsLiveness(own *raftpb.Failure, isDurable, hasLiveGroup bool) bool {
	others := g.failures()
	isOfAnyMachine := slices.ContainsFunc(others, func(f failure) bool {
		return isOfMachine(f.Failure)
	})
	switch {
	case !hasLiveGroup && !isOfAnyMachine:
		return true
	case own.Kind == raftpb.Failure_DIVERGED:
		return !isDurable
	case !isDurable && len(g.Own.Members) == 1: // a restart discards the log
		return true
	case isOfMachine(own) && isOfAnyMachine: // restarting both would break other groups
		return false
	case g.hasGotFurther():
		return true
	}
	isSame := func(other failure) bool { return other.Cause == own.Cause }
	return !isOfMachine(own) && !slices.ContainsFunc(others, isSame)
}

// hasGotFurther reports whether a different member has applied everything that Own has committed,
// without running a newer version or skipping a command. Own's failure is then not caused by the
// log, and a restart may cure it.
func (g *Group) hasGotFurther() bool {
	for id, s := range g.Answers {
		isCorrected := s.Version > g.Own.Version || raftstatus.Has(s, raft.Problem_SKIPPING)
		if id != g.Own.Id && s.AppliedIndex >= max(g.Own.CommitIndex, 1) && !isCorrected {
			return true
		}
	}
	return false
}
