package raftcluster

import (
	"cmp"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// A survey has the statuses of the members of this name that have answered at some addresses. They
// may belong to different foundings, or to none yet. All decisions of the lookout follow from it.
type survey struct {
	own *raft.Status
	// contacts are the answers of founders and at the addresses in Join, with own if it is one of
	// them. all has those at other addresses, too, and always own.
	contacts, all []*raft.Status
}

// precedent returns a member of the working founding that the contacts stand for, or nil. The
// lowest ID decides, because that is a founder's, and a newer founding has taken all founders from
// an older one. A member without a leader may be the last of its founding, and decides nothing.
func (s survey) precedent() (lowest *raft.Status) {
	for _, c := range s.contacts {
		if hasLeader(c) && (lowest == nil ||
			cmp.Or(cmp.Compare(c.Id, lowest.Id), cmp.Compare(c.GroupId, lowest.GroupId)) < 0) {
			lowest = c
		}
	}
	return lowest
}

// isRival reports whether a member, which may be nil, belongs to another founding than this one.
func (s survey) isRival(other *raft.Status) bool {
	return s.own.GroupId != 0 && other.GetGroupId() != 0 && other.GroupId != s.own.GroupId
}

// withLeader returns another member of a founding that knows a leader, or nil.
func (s survey) withLeader(groupID uint64) *raft.Status {
	for _, other := range s.all {
		if other != s.own && other.GroupId == groupID && hasLeader(other) {
			return other
		}
	}
	return nil
}

// withoutThisMember returns a member of the contacts' group if that has a leader and lacks this
// member, which is empty. It was removed before its first entry, or has its ID from a founding that
// has ended.
func (s survey) withoutThisMember() *raft.Status {
	contact := s.precedent()
	if s.own.GroupId != 0 || contact == nil ||
		raftstatus.Member(contact, s.own.Id).GetAddress() == s.own.Address {
		return nil
	}
	return contact
}

func hasLeader(s *raft.Status) bool { return s.GroupId != 0 && s.Leader != 0 && !isRemoved(s) }

// guests returns the members to add to this group, so that its leader contacts them. Founders that
// wait then join it. A member of another founding reports GROUP_CONFLICT: it may know no address of
// this one.
func (s survey) guests() (guests []*raft.MemberInfo) {
	for _, other := range s.all {
		switch {
		case s.isRival(other):
			guests = append(guests, &raft.MemberInfo{Id: other.Id, Address: other.Address})
		case other.GroupId == 0 && raftstatus.Member(s.own, other.Id) == nil:
			// It accepts a group at once that has all of its founders.
			guests = append(guests, other.Members...)
		}
	}
	return slices.DeleteFunc(guests, func(guest *raft.MemberInfo) bool {
		return slices.ContainsFunc(s.own.Members, func(m *raft.MemberInfo) bool {
			return m.Id == guest.Id || m.Address == guest.Address
		})
	})
}

// A rollCall describes the founders.
type rollCall struct {
	areAllUp, isAnyEmpty bool
	// isOwnTurn: this member has no vote, or the founders without one are empty. These give up
	// their data first, because the group does not need it.
	isOwnTurn bool
}

func (s survey) rollCall(founders map[uint64]string) rollCall {
	call, longest, areOthersDone := rollCall{areAllUp: true}, s.longest(), true
	for id := range founders {
		k := slices.IndexFunc(s.contacts, func(c *raft.Status) bool { return c.Id == id })
		if k < 0 {
			return rollCall{}
		}
		isEmpty := s.contacts[k].GroupId == 0
		call.isAnyEmpty = call.isAnyEmpty || isEmpty
		// Of two foundings, one must go first.
		goesLater := s.isRival(s.contacts[k]) && s.contacts[k].GroupId < s.own.GroupId
		areOthersDone = areOthersDone && (isEmpty || goesLater || s.votesIn(longest, s.contacts[k]))
	}
	call.isOwnTurn = areOthersDone || !s.votesIn(longest, s.own)
	return call
}

func (s survey) votesIn(group, member *raft.Status) bool {
	return member.GroupId == s.own.GroupId && !isRemoved(member) &&
		raftstatus.Member(group, member.Id).GetVoter()
}

// longest returns the member of this group with the longest log.
func (s survey) longest() *raft.Status {
	longest := s.own
	for _, other := range s.all {
		if other.GroupId == s.own.GroupId && other.LastIndex > longest.LastIndex {
			longest = other
		}
	}
	return longest
}

// A prospect is what the answers show about the next election of a group.
type prospect int

const (
	// electing: the members that have answered are a majority of the voters.
	electing prospect = iota
	// waiting: the group needs voters that have not answered.
	waiting
	// lost: too many voters have answered without their data.
	lost
)

// prospect judges this member's group by the voters in its longest log.
func (s survey) prospect() prospect {
	var voters, up, emptied int
	for _, m := range s.longest().Members {
		if !m.Voter {
			continue
		}
		voters++
		k := slices.IndexFunc(s.all, func(o *raft.Status) bool { return o.Address == m.Address })
		switch {
		case k < 0 || isRemoved(s.all[k]):
		case m.Incarnation == 0 || m.Incarnation == s.all[k].Incarnation:
			up++
		case s.all[k].Id == m.Id: // another ID may only have taken the address
			emptied++
		}
	}
	switch {
	case 2*up > voters:
		return electing
	case 2*emptied >= voters:
		return lost
	}
	return waiting
}
