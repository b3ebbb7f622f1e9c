package voters

import (
	"context"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/observe/raftstatus"
)

// removeMember removes at most one member that has no lease, and has left or is silent. That frees
// its vote for a new process. A member that returns adds itself again.
func (mgr *Manager) removeMember(ctx context.Context, v *routing.View, status *raft.Status) {
	var chosen *raft.MemberInfo
	for _, m := range status.Members {
		hasLease := slices.ContainsFunc(v.Processes, func(p roster.Process) bool {
			return p.IsMember(m.Id) && !p.HasEnded
		})
		hasLeft := slices.ContainsFunc(v.Processes, func(p roster.Process) bool {
			return p.IsMember(m.Id) && p.HasLeft()
		})
		isGone := !hasLease && (hasLeft || mgr.silent.Elapsed(m.Id) > mgr.LeaseDuration)
		isPreferred := chosen == nil || m.Contact == raft.MemberInfo_UNREACHABLE
		if isGone && isPreferred && (IsDispensable(status, m) || mgr.hasReplacement(ctx, status)) {
			chosen = m
		}
	}
	if chosen != nil {
		ctx, cancel := context.WithTimeout(ctx, mgr.LeaseDuration/2)
		defer cancel()
		err := mgr.Group.Remove(ctx, chosen.Id)
		mgr.Logger.Info("proposed the removal of a member", "member", chosen.Id, "error", err)
	}
}

// IsDispensable reports whether the group can remove the absent member m and still survive as many
// further failures. One of three voters is not dispensable: it may return, so it stays until it has
// a replacement.
func IsDispensable(status *raft.Status, m *raft.MemberInfo) bool {
	voters := len(raftstatus.Voters(status))
	return !m.Voter || voters == 2 || voters > 3
}

// hasReplacement reports whether a learner is up to date, and is waiting to become a voter. A
// learner does not promote itself while a voter is down.
func (mgr *Manager) hasReplacement(ctx context.Context, status *raft.Status) bool {
	ctx, cancel := context.WithTimeout(ctx, mgr.ElectionTimeout)
	defer cancel()
	return slices.ContainsFunc(status.Members, func(m *raft.MemberInfo) bool {
		if m.Voter || !raftstatus.IsUpToDate(status, m) {
			return false
		}
		if _, isReliable := mgr.seatOf(mgr.Router.Current(), status, m); isReliable {
			return true // moveVote promotes it
		}
		own, _ := mgr.Group.MemberStatus(ctx, m.Id) // a silent learner cannot replace a voter
		return raftstatus.Has(own, raft.Problem_AWAITING_VOTE)
	})
}

// IsRemoved reports whether a member knows that its group has removed it.
func IsRemoved(own *raft.Status) bool { return raftstatus.Has(own, raft.Problem_REMOVED) }
