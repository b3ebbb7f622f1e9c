package member

import (
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// A placement describes where a group's leader is, as far as one member knows. It is immutable.
type placement struct {
	term uint64
	// isLeader is true if this member leads. voters then lists the addresses of the other voters.
	isLeader bool
	voters   []string
	// leader is the address of the leader, if that is in another process and this member votes. others
	// then lists all members except this one, and mayLead reports whether this member is fit to
	// replace the leader.
	leader  string
	others  []raft.Member
	mayLead bool
	// hasPriority is true if this member's priority is positive, and thus higher than the priority
	// of any member of 0.2 or 0.3.
	hasPriority bool
}

func placementOf(s situation) *placement {
	own := s.own
	p := &placement{term: own.Term, isLeader: own.Role == raft.Status_LEADER}
	switch {
	case p.isLeader:
		for _, m := range own.Members {
			if m.Voter && m.Id != own.Id && m.Address != "" {
				p.voters = append(p.voters, m.Address)
			}
		}
	case s.isFollowing() && s.self().Voter:
		p.leader = raftstatus.Member(own, own.Leader).GetAddress()
		p.mayLead = own.UnfitReason == "" && own.GetPriority() != raft.NeverLeads
		p.hasPriority = own.GetPriority() > 0
		for _, m := range own.Members {
			if m.Id != own.Id && m.Address != "" {
				p.others = append(p.others, raft.Member{ID: raft.ID(m.Id), Address: m.Address})
			}
		}
	}
	return p
}

// place records a member's placement, and wakes the balancer if it has changed.
func (m *Member) place(now *placement) {
	before := m.placement.Swap(now)
	if before == nil || before.term != now.term || before.isLeader != now.isLeader ||
		before.leader != now.leader || before.mayLead != now.mayLead ||
		!slices.Equal(before.voters, now.voters) {
		m.shared.balancer.wake()
	}
}
