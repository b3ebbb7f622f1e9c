package member

import (
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// votersMax is the number of voters from which on a member stays a learner. More voters would make
// commits slower, and the group hardly safer.
const votersMax = 5

// A step brings a member closer to what it should be: in the group, at this address, with this
// storage, and a voter if a vote is free.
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

// A situation has all that the next step depends on.
type situation struct {
	own *raft.Status
	// leader is the leader's status, or nil before askLeader.
	leader *raft.Status
	// hasNews: there is a sign that the group runs without this member.
	hasNews bool
	// mayJoin: since its start, the member has not been in the group. So no operator has removed it.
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

// idHolder returns the leader's member with this one's ID, if its data and its address differ.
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

// isOutside reports whether the member knows that no leader will contact it as it is.
func (s situation) isOutside() bool {
	if raftstatus.Has(s.own, raft.Problem_REMOVED) || s.own.LastIndex == 0 {
		return s.mayJoin && s.isEmpty() || raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED)
	}
	return s.self() == nil || raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED) ||
		s.self().Address != s.own.Address
}

// isEmpty reports whether the log has the founding entry at most.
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
