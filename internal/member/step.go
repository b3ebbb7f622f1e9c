package member

import (
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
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

// A situation contains everything that the next step depends on.
type situation struct {
	own *raft.Status
	// leader is the leader's status, or nil before askLeader.
	leader *raft.Status
	// hasNews is true if there is a sign that the group runs without this member.
	hasNews bool
	// mayJoin is true if the member has not been in the group since its start. If the group does
	// not list it, that is therefore not an operator's removal.
	mayJoin bool
	// joinBase is the leader's MembersIndex before a request to join whose outcome is unknown, or
	// zero. The member may have the log by now, although the next leader has dropped the addition.
	// While the index stays the same, the member was never added, so no operator has removed it.
	joinBase uint64
	// wantsVote: the member is not configured as a learner, and no operator has demoted it.
	wantsVote bool
	// mayInvite: the member knows founders, is none of them, and has started as the only member,
	// as after a recovery. Empty founders would not find it, and found another group.
	mayInvite bool
}

// next returns the next step. A member that follows a leader needs only its own status, and so does
// one that waits for an election.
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
	case hasLostStorage: // only one process listens at an address, so the earlier one has ended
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

// self returns this incarnation of the member in its own configuration, or nil.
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
