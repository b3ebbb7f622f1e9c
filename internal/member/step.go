package member

import (
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// votersMax is the number of voters at which further members stay learners. More voters would make
// commits slower, and the group hardly safer.
const votersMax = 5

// A step brings a member closer to its desired state: the group lists it with this address and this
// storage, and it votes unless the group has enough voters.
type step string

const (
	rest      step = "rest"
	askLeader step = "ask the leader"
	join      step = "join"
	replace   step = "replace the former storage"
	move      step = "record the address"
	promote   step = "take a free vote"
	invite    step = "add the founders"
)

// A situation contains the facts from which a member's control loop chooses its next step.
type situation struct {
	own *raft.Status
	// leader is the leader's status, or nil before askLeader.
	leader *raft.Status
	// hasNews is true if the member has just learned that its group has a leader that it does not
	// follow, or that the group expects a different incarnation of it.
	hasNews bool
	// mayJoin is true if the member has not been in the group since its start. If the group does not
	// list the member, no operator has removed it, so it may join.
	mayJoin bool
	// joinBase is the leader's MembersIndex before a request to join whose outcome is unknown, or
	// zero. The member may have received the log, although the next leader has dropped its addition,
	// and would then look removed. If the leader's MembersIndex still equals joinBase, the member was
	// never added, so it may ask again.
	joinBase uint64
	// wantsVote is true if the member should become a voter: it is not configured as a learner, and no
	// operator has demoted it.
	wantsVote bool
	// mayInvite is true if the member should add the configured founders to its group. It is not one
	// of them, and has started as the only member, as after a recovery. Founders without data would
	// not find it, and would bootstrap a different group.
	mayInvite bool
}

// next returns the next step. A member that follows a leader, or that waits for an election,
// decides from its own status, without asking the leader.
func (s situation) next() step {
	switch {
	case raftstatus.Has(s.own, raft.Problem_SUPERSEDED):
		return rest
	case s.isFollowing() && s.awaitsVote() && !raftstatus.Has(s.own, raft.Problem_CATCHING_UP):
		return promote
	case s.isFollowing() && s.mayInvite && s.own.Role == raft.Status_LEADER:
		return invite
	case s.isFollowing():
		return rest
	case s.leader != nil:
		return s.nextByLeader()
	case s.hasNews || s.joinBase != 0 || s.isOutside():
		return askLeader
	}
	return rest
}

func (s situation) nextByLeader() step {
	known := raftstatus.Member(s.leader, s.own.Id)
	switch {
	case known == nil && s.mayJoin && s.isEmpty(),
		known == nil && s.joinBase != 0 && s.joinBase == s.leader.MembersIndex:
		return join
	case known == nil: // the group has removed this member
		return rest
	}
	hasLostStorage := !raftstatus.IsIncarnation(known, s.own)
	switch {
	case s.idHolder() != nil: // two processes may have the same ID
		return rest
	case hasLostStorage: // same address, so the earlier incarnation has ended
		return replace
	case known.Address != s.own.Address:
		return move
	}
	return rest
}

// idHolder returns the member that the leader lists under this member's ID, if both its incarnation
// and its address differ. Otherwise it returns nil.
func (s situation) idHolder() *raft.MemberInfo {
	known := raftstatus.Member(s.leader, s.own.Id)
	if known == nil || raftstatus.IsIncarnation(known, s.own) || known.Address == s.own.Address {
		return nil
	}
	return known
}

// self returns the member's entry in its own configuration, or nil if the configuration does not
// list this incarnation.
func (s situation) self() *raft.MemberInfo {
	if m := raftstatus.Member(s.own, s.own.Id); m != nil && raftstatus.IsIncarnation(m, s.own) {
		return m
	}
	return nil
}

// isFollowing reports whether the member is in the group, and hears from a leader.
func (s situation) isFollowing() bool { return s.own.Leader != 0 && s.self() != nil }

// isOutside reports whether the member knows that no leader will contact it unless it acts first.
func (s situation) isOutside() bool {
	if raftstatus.Has(s.own, raft.Problem_REMOVED) || s.own.LastIndex == 0 {
		return s.mayJoin && s.isEmpty() || raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED)
	}
	return s.self() == nil || raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED) ||
		s.self().Address != s.own.Address
}

// isEmpty reports whether the log contains at most the founding entry.
func (s situation) isEmpty() bool { return s.own.LastIndex <= 1 }

// awaitsVote reports whether the member is meant to vote, and does not.
func (s situation) awaitsVote() bool {
	others := 0
	for _, m := range s.own.Members {
		if m.Voter && m.Id != s.own.Id {
			others++
		}
	}
	return s.wantsVote && !s.self().GetVoter() && others < votersMax &&
		!raftstatus.Has(s.own, raft.Problem_REMOVED)
}
