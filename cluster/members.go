package raftcluster

import (
	"context"
	"slices"

	raft "example.com/raftactor/actor"
)

// removeMember removes one member that has no lease, and has left or is silent. That frees its vote
// for a new process. A member that returns adds itself again.
func (s *steward) removeMember(ctx context.Context, v *view, status *raft.Status) {
	var chosen *raft.MemberInfo
	for _, m := range status.Members {
		hasLease := slices.ContainsFunc(v.Processes, func(p process) bool {
			return p.isMember(m.Id) && !p.HasEnded
		})
		hasLeft := slices.ContainsFunc(v.Processes, func(p process) bool {
			return p.isMember(m.Id) && p.hasLeft()
		})
		isGone := !hasLease && (hasLeft || s.silent.elapsed(m.Id) > s.options.Lease)
		isPreferred := chosen == nil || m.Contact == raft.MemberInfo_UNREACHABLE
		if isGone && isPreferred && isDispensable(status, m) {
			chosen = m
		}
	}
	if chosen != nil {
		ctx, cancel := context.WithTimeout(ctx, s.options.Lease/2)
		defer cancel()
		err := s.group.Remove(ctx, chosen.Id)
		s.logger.Info("proposed the removal of a member", "member", chosen.Id, "error", err)
	}
}

// isDispensable reports whether the group survives as many further failures without a member that
// is gone. The third voter stays until there is a fourth, because it may return.
func isDispensable(status *raft.Status, m *raft.MemberInfo) bool {
	voters := 0
	for _, other := range status.Members {
		if other.Voter {
			voters++
		}
	}
	return !m.Voter || voters == 2 || voters > 3
}

// memberIn returns a member of a configuration, or nil.
func memberIn(status *raft.Status, id uint64) *raft.MemberInfo {
	for _, m := range status.Members {
		if m.Id == id {
			return m
		}
	}
	return nil
}

func isRemoved(own *raft.Status) bool { return hasProblem(own, raft.Problem_REMOVED) }

func hasProblem(s *raft.Status, kind raft.Problem_Kind) bool {
	return slices.ContainsFunc(s.Problems, func(p *raft.Problem) bool { return p.Kind == kind })
}
