package routing

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A program may know a member by an alias, which is any address that the member does not advertise:
// another name of its host, a forwarded port or a load balancer. The client may then be outside the
// members' network, where their own addresses lead nowhere, or to a different group of that name.
//
// A client is indirect while all the given addresses that have answered are aliases. It stays with
// a given address until that fails, and uses a voter only once that has answered with the group's
// ID. Until then, the voter gets only the rare requests of quiet.go. They are probes, so the link
// logs no warning if they fail.

// An identity is what the last status at an address has said about its sender. Behind a load
// balancer, it may change with each connection.
type identity struct {
	group uint64
	// advertised is the member's PID in the group's configuration. It is nil before the first status.
	advertised *actor.PID
}

// recordIdentity records who has answered for a row. The caller holds mu.
func (t *Table) recordIdentity(r *row, s *raftpb.Status) {
	r.identity = identity{s.GroupId, r.member}
	if s.Address != "" && s.Address != r.member.Address {
		r.identity.advertised = actor.NewPID(s.Address, process.MemberName(s.Group, node.ID(s.Id)))
	}
	isAlias := func(r *row) bool { return r.identity.advertised != r.member }
	hasAlias, hasOwnAddress := false, false
	for _, given := range t.given {
		if r := t.find(given); t.isLocal(given) {
			hasOwnAddress = true
		} else if r != nil && r.identity.advertised != nil {
			hasAlias, hasOwnAddress = hasAlias || isAlias(r), hasOwnAddress || !isAlias(r)
		}
	}
	t.isIndirect.Store(hasAlias && !hasOwnAddress)
}

// Identify returns the PID by which the group knows a member. That is member itself, unless the
// client is indirect, and member is an alias.
func (t *Table) Identify(member *actor.PID) *actor.PID {
	if advertised := t.rowOf(member).identity.advertised; advertised != nil && t.isIndirect.Load() {
		return advertised
	}
	return member
}

// usable returns the members that may be used, of a list that begins with the given members. The
// caller holds mu.
func (t *Table) usable(members []*actor.PID) []*actor.PID {
	if !t.isIndirect.Load() {
		return members
	}
	usable := slices.Clip(t.given)
	for _, voter := range members[len(t.given):] {
		if r := t.find(voter); r != nil && r.belongsTo(t.Group()) {
			usable = append(usable, voter)
		}
	}
	return usable
}

// isUnconfirmed reports whether the client is indirect, and may not use a voter yet.
func (t *Table) isUnconfirmed(voter *actor.PID) bool {
	return t.isIndirect.Load() && !t.rowOf(voter).belongsTo(t.Group())
}

func (r row) belongsTo(group uint64) bool { return group != 0 && r.identity.group == group }

// staysAtAlias reports whether the client is indirect, and its route is a given address that has
// not failed. An address has failed if it is missing, or has answered the current poll, and does
// not serve the newest term.
func (r *Router) staysAtAlias() bool {
	member := r.Route().PID
	if !r.isIndirect.Load() || !r.isGiven(member) {
		return false
	}
	last := r.rowOf(member)
	return last.serves(r.search.term) || !last.hasAnswered() && !last.isMissing()
}

// senderOf returns the one of the members that has sent a status, or nil. An indirect client knows
// only that the address which it has asked leads to that member. Any other client prefers the
// member's advertised address and ID to a given PID with the ID 0.
func (t *Table) senderOf(s *raftpb.Status, asked *actor.PID, members []*actor.PID) *actor.PID {
	var from *actor.PID
	for _, member := range members {
		isThere := member.Address == s.Address
		switch {
		case t.isIndirect.Load():
			if member.Equal(asked) {
				from = member
			}
		case member.Id == process.MemberName(s.Group, node.ID(s.Id)):
			if from == nil || isThere { // after a move, the member is listed with two addresses
				from = member
			}
		case member.Id == process.MemberName(s.Group, 0) && isThere:
			from = member
		}
	}
	return from
}
