package raftstatus

import (
	"slices"

	"example.com/raftactor/raftpb"
)

// Causes returns the problems to show in a report for people: it omits those that are effects of
// other problems in the list. Code that makes decisions needs all problems, because an effect may
// be more severe than its cause.
func Causes(problems []*raftpb.Problem) []*raftpb.Problem {
	return slices.DeleteFunc(slices.Clone(problems), func(effect *raftpb.Problem) bool {
		return effect.Cause != 0 && slices.ContainsFunc(problems, func(p *raftpb.Problem) bool {
			return p.Kind == effect.Cause && p.Cause == 0
		})
	})
}

// CausesInGroup is [Causes] for a report on a whole group. group contains the members' statuses by
// id. It also omits the problems that a different member causes, if that member reports the cause
// itself.
func CausesInGroup(s *raftpb.Status, group map[uint64]*raftpb.Status) []*raftpb.Problem {
	return slices.DeleteFunc(Causes(s.GetProblems()), func(p *raftpb.Problem) bool {
		for id, other := range group {
			if id != s.Id && isCausedBy(p, other) {
				return true
			}
		}
		return false
	})
}

// isCausedBy reports whether problem p is the effect of a problem in other, the status of a
// different member.
func isCausedBy(p *raftpb.Problem, other *raftpb.Status) bool {
	switch p.Kind {
	case raftpb.Problem_DISK_FULL: // p.Member may be the leader, whichever disk is full
		return p.Member != 0 && HasFullDisk(other)
	case raftpb.Problem_DIVERGED:
		return p.Member == other.GetId() && IsOutvoted(other)
	case raftpb.Problem_MACHINE_BEHIND:
		return p.Member != 0 && p.Member == other.GetId() && Has(other,
			raftpb.Problem_MACHINE_BEHIND, raftpb.Problem_MACHINE_STALLED,
			raftpb.Problem_STORAGE_STALLED)
	case raftpb.Problem_REPLICATION_STALLED: // if p.Member is set, the cause is the link
		return p.Member == 0 && (Has(other, raftpb.Problem_STORAGE_STALLED) || AwaitsVoter(other))
	}
	return false
}
