package raftstatus

import (
	"slices"

	"example.com/raftactor/raftpb"
)

// Has reports whether a status, which may be nil, has one of these problems.
func Has(s *raftpb.Status, kinds ...raftpb.Problem_Kind) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *raftpb.Problem) bool {
		return slices.Contains(kinds, p.Kind)
	})
}

// IsLive reports whether the raft actor of a member is running and handles its messages.
func IsLive(s *raftpb.Status) bool {
	return !Has(s, raftpb.Problem_STOPPED, raftpb.Problem_STALLED)
}

// IsReady reports whether a member has no problem that keeps it from serving requests, or that
// should keep an orchestrator from stopping the next member.
func IsReady(s *raftpb.Status) bool {
	return IsLive(s) && !slices.ContainsFunc(s.Problems, makesUnready)
}

func makesUnready(p *raftpb.Problem) bool {
	switch p.Kind {
	case raftpb.Problem_NO_LEADER, raftpb.Problem_MACHINE_STALLED, raftpb.Problem_MACHINE_BEHIND,
		raftpb.Problem_STORAGE_STALLED, raftpb.Problem_CATCHING_UP, raftpb.Problem_AWAITING_VOTE,
		raftpb.Problem_REMOVED, raftpb.Problem_SUPERSEDED, raftpb.Problem_INCARNATION_REJECTED,
		raftpb.Problem_OVERLOADED, raftpb.Problem_REPLICATION_STALLED:
		return true
	}
	return isOutvoted(p)
}

// IsOutvoted reports whether a member's state differs from the state of a majority. The status may
// be nil.
func IsOutvoted(s *raftpb.Status) bool { return slices.ContainsFunc(s.GetProblems(), isOutvoted) }

// isOutvoted reports whether p means that the member's state differs from the state of a majority.
// Any other DIVERGED problem names a peer, and does not show which state is right.
func isOutvoted(p *raftpb.Problem) bool {
	return p.Kind == raftpb.Problem_DIVERGED && p.Member == 0
}

// HasFullDisk reports whether the member's own disk is full. A member also has the problem
// DISK_FULL if the disks of other members make its group refuse commands, but then the problem
// names a different member.
func HasFullDisk(s *raftpb.Status) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *raftpb.Problem) bool {
		return p.Kind == raftpb.Problem_DISK_FULL && p.Member == 0
	})
}

// Member returns a member of the configuration in a status, or nil. The status may be nil.
func Member(s *raftpb.Status, id uint64) *raftpb.MemberInfo {
	for _, m := range s.GetMembers() {
		if m.Id == id {
			return m
		}
	}
	return nil
}

// AwaitedImport describes the import of data that an initial member is waiting for, or returns nil.
// s may be nil.
func AwaitedImport(s *raftpb.Status) *raftpb.Problem_AwaitedImport {
	for _, p := range s.GetProblems() {
		if p.AwaitedImport != nil {
			return p.AwaitedImport
		}
	}
	return nil
}

// AddressOf returns the address of member id in s, or "". It searches the configuration, and then
// the initial members of an import that s is waiting for.
func AddressOf(s *raftpb.Status, id uint64) string {
	for _, m := range slices.Concat(s.GetMembers(), AwaitedImport(s).GetFounders()) {
		if m.Id == id {
			return m.Address
		}
	}
	return ""
}

// Voters returns the voters of the configuration in a status, which may be nil.
func Voters(s *raftpb.Status) []*raftpb.MemberInfo {
	isLearner := func(m *raftpb.MemberInfo) bool { return !m.Voter }
	return slices.DeleteFunc(slices.Clone(s.GetMembers()), isLearner)
}

// IsIncarnation reports whether m, a member in a configuration, may be the incarnation whose status
// is own. An unknown incarnation matches any.
func IsIncarnation(m *raftpb.MemberInfo, own *raftpb.Status) bool {
	return m.Incarnation == 0 || m.Incarnation == own.Incarnation
}
