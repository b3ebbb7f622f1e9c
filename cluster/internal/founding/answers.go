package founding

import (
	"cmp"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/voters"
	"example.com/raftactor/internal/observe/raftstatus"
)

// answers contains the statuses that one round has collected from members with the cluster's
// name. They may belong to different foundings (bootstraps of the group), or to none yet. The
// chooser bases all its decisions on them.
type answers struct {
	own *raft.Status
	// contacts contains the answers from the founders and from the addresses in Join, including own
	// if this process is one of them. all also contains the answers from other addresses, and
	// always own.
	contacts, all []*raft.Status
}

// precedent returns a member of the founding (bootstrap of the group) that wins if there are
// several, or nil. It is the contact with the lowest ID among those that know a leader. That
// contact is a founder, and founders belong to the newest founding, because each bootstrap needs
// all of them. A member without a leader does not count, because it may be the last survivor of its
// founding.
func (a answers) precedent() (lowest *raft.Status) {
	for _, c := range a.contacts {
		if hasLeader(c) && (lowest == nil ||
			cmp.Or(cmp.Compare(c.Id, lowest.Id), cmp.Compare(c.GroupId, lowest.GroupId)) < 0) {
			lowest = c
		}
	}
	return lowest
}

// isRival reports whether other, which may be nil, belongs to a different founding than this
// member.
func (a answers) isRival(other *raft.Status) bool {
	return a.own.GroupId != 0 && other.GetGroupId() != 0 && other.GroupId != a.own.GroupId
}

// withLeader returns a member other than this one that has the given group ID and knows a leader,
// or nil.
func (a answers) withLeader(groupID uint64) *raft.Status {
	for _, other := range a.all {
		if other != a.own && other.GroupId == groupID && hasLeader(other) {
			return other
		}
	}
	return nil
}

// withoutThisMember detects that this member is empty, and that the contacts' group has a leader
// but does not list it. It then returns a member of that group, and otherwise nil. This happens if
// the member was removed before it received its first entry, or got its ID from a founding that has
// ended.
func (a answers) withoutThisMember() *raft.Status {
	contact := a.precedent()
	if a.own.GroupId != 0 || contact == nil ||
		raftstatus.Member(contact, a.own.Id).GetAddress() == a.own.Address {
		return nil
	}
	return contact
}

// uninformed returns the address of a contact that may bootstrap the partitions of durable grains
// without knowing of this process, or "". That contact is empty, or its founding has precedence. A
// group with a leader needs no such search, because it adds the empty founders (see guests).
func (a answers) uninformed() string {
	if hasLeader(a.own) {
		return ""
	}
	if precedent := a.precedent(); precedent != nil {
		if a.isRival(precedent) {
			return precedent.Address
		}
		return ""
	}
	for _, c := range a.contacts {
		if c != a.own && c.GroupId == 0 {
			return c.Address
		}
	}
	return ""
}

func hasLeader(s *raft.Status) bool {
	return s.GroupId != 0 && s.Leader != 0 && !voters.IsRemoved(s)
}

// guests returns the members that this group should add, so that its leader contacts them. There
// are two kinds. Founders that are waiting to bootstrap then join this group instead. Members of a
// different founding then report GROUP_CONFLICT, even if they know no address of this group.
func (a answers) guests() (guests []*raft.MemberInfo) {
	for _, other := range a.all {
		switch {
		case a.isRival(other):
			guests = append(guests, &raft.MemberInfo{Id: other.Id, Address: other.Address})
		case other.GroupId != 0:
		case len(other.Members) == 0 && other.Id <= FounderIDMax:
			// This founder has started empty while another one still had data. It waits for that
			// group, and cannot find it if all founders have discarded their data since.
			guests = append(guests, &raft.MemberInfo{Id: other.Id, Address: other.Address})
		case raftstatus.Member(a.own, other.Id) == nil,
			raftstatus.Has(other, raft.Problem_GROUP_CONFLICT):
			// A waiting founder joins at once if the group lists all founders, so add them all.
			// Until then, it may ignore even a group that lists it.
			guests = append(guests, other.Members...)
		}
	}
	return slices.DeleteFunc(guests, func(guest *raft.MemberInfo) bool {
		return slices.ContainsFunc(a.own.Members, func(m *raft.MemberInfo) bool {
			return m.Id == guest.Id || m.Address == guest.Address
		})
	})
}

// A rollCall summarizes the founders' answers.
type rollCall struct {
	areAllUp, isAnyEmpty bool
	// isOwnTurn is true if this member may discard its data now. Founders that are not voters go
	// first, because the group does not need their data. A voter's turn comes when all of those
	// founders are empty.
	isOwnTurn bool
}

func (a answers) rollCall(founders map[uint64]string) rollCall {
	call, longest, areOthersDone := rollCall{areAllUp: true}, a.longest(), true
	for id := range founders {
		k := slices.IndexFunc(a.contacts, func(c *raft.Status) bool { return c.Id == id })
		if k < 0 {
			return rollCall{}
		}
		isEmpty := a.contacts[k].GroupId == 0
		call.isAnyEmpty = call.isAnyEmpty || isEmpty
		// If the founders belong to two foundings, the one with the higher group ID goes first.
		goesLater := a.isRival(a.contacts[k]) && a.contacts[k].GroupId < a.own.GroupId
		areOthersDone = areOthersDone && (isEmpty || goesLater || a.votesIn(longest, a.contacts[k]))
	}
	call.isOwnTurn = areOthersDone || !a.votesIn(longest, a.own)
	return call
}

func (a answers) votesIn(group, member *raft.Status) bool {
	return member.GroupId == a.own.GroupId && !voters.IsRemoved(member) &&
		raftstatus.Member(group, member.Id).GetVoter()
}

// longest returns the member of this group with the longest log.
func (a answers) longest() *raft.Status {
	longest := a.own
	for _, other := range a.all {
		if other.GroupId == a.own.GroupId && other.LastIndex > longest.LastIndex {
			longest = other
		}
	}
	return longest
}

// A prospect predicts, from the answers, whether a group can elect a leader.
type prospect int

const (
	// electing: the members that have answered are a majority of the voters.
	electing prospect = iota
	// waiting: the group needs voters that have not answered.
	waiting
	// lost: too many voters have answered without their data.
	lost
)

// prospect returns the prospect of this member's group. It takes the voters from the member with
// the longest log.
func (a answers) prospect() prospect {
	var total, up, emptied int
	for _, m := range a.longest().Members {
		if !m.Voter {
			continue
		}
		total++
		k := slices.IndexFunc(a.all, func(o *raft.Status) bool { return o.Address == m.Address })
		switch {
		case k < 0 || voters.IsRemoved(a.all[k]):
		case m.Incarnation == 0 || m.Incarnation == a.all[k].Incarnation:
			up++
		case a.all[k].Id == m.Id: // a member with a different ID has only reused the address
			emptied++
		}
	}
	switch {
	case 2*up > total:
		return electing
	case 2*emptied >= total:
		return lost
	}
	return waiting
}
