package raftcluster

import (
	"context"
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// removeMember removes at most one member that has no lease, and has left or is silent. That frees
// its vote for a new process. A member that returns adds itself again.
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
		if isGone && isPreferred && (isDispensable(status, m) || s.hasReplacement(ctx, status)) {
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

// isDispensable reports whether the group can remove the absent member m and still survive as many
// further failures. One of three voters is not dispensable: it may return, so it stays until it has
// a replacement.
func isDispensable(status *raft.Status, m *raft.MemberInfo) bool {
	voters := len(raftstatus.Voters(status))
	return !m.Voter || voters == 2 || voters > 3
}

// hasReplacement reports whether a learner is up to date, and is waiting to become a voter. A
// learner does not promote itself while a voter is down.
func (s *steward) hasReplacement(ctx context.Context, status *raft.Status) bool {
	ctx, cancel := context.WithTimeout(ctx, s.options.electionTimeout())
	defer cancel()
	return slices.ContainsFunc(status.Members, func(m *raft.MemberInfo) bool {
		if m.Voter || !raftstatus.IsUpToDate(status, m) {
			return false
		}
		if _, isReliable := s.seatOf(s.router.current(), status, m); isReliable {
			return true // moveVote promotes it
		}
		own, _ := s.group.MemberStatus(ctx, m.Id) // a silent learner cannot replace a voter
		return raftstatus.Has(own, raft.Problem_AWAITING_VOTE)
	})
}

// checkVoters returns an error while the group's quorum still counts a voter that does not answer,
// and that the leader is going to remove. With four voters of which one is gone, stopping the next
// process would lose the quorum. checkVoters asks the voters directly, because a process that
// stopped just before this one started still has its lease. Once the check has passed, it is not
// repeated.
func (p *Provider) checkVoters(ctx context.Context) error {
	if p.hasCheckedVoters.Load() {
		return nil
	}
	g := p.group()
	own, err := g.Status(ctx)
	if err != nil {
		return err
	}
	for _, m := range own.Members {
		if !m.Voter || m.Id == own.Id || !isDispensable(own, m) {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, 2*p.options.electionTimeout())
		_, err := g.MemberStatus(asking, m.Id)
		cancel()
		if err != nil {
			return fmt.Errorf("the voter at %s does not answer, and is not removed yet", m.Address)
		}
	}
	p.hasCheckedVoters.Store(true)
	return nil
}

func isRemoved(own *raft.Status) bool { return raftstatus.Has(own, raft.Problem_REMOVED) }
