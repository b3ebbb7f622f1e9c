package routing

import (
	"cmp"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/observe/raftstatus"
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
	// advertised is the member's PID in the group's configuration. It is nil before the first
	// status.
	advertised *actor.PID
}

// recordIdentity records who has answered for a row. The caller holds mu.
func (t *Table) recordIdentity(r *row, s *raftpb.Status) {
	r.identity.group = s.GroupId
	switch address := cmp.Or(s.Address, raftstatus.AddressOf(s, s.Id)); address {
	case "": // a member that is not listed, and whose transport has no address
		r.identity.advertised = cmp.Or(r.identity.advertised, r.member)
	case r.member.Address:
		r.identity.advertised = r.member
	default:
		r.identity.advertised = actor.NewPID(address, actorname.MemberName(s.Group, node.ID(s.Id)))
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

// aliasPatience is how long a client waits for the reply at an alias when a new term has begun. It
// is below the election timeout, so that a silent leader is left as soon as it has a successor.
const aliasPatience = 300 * time.Millisecond

// staysAtAlias reports whether the client is indirect, and its route is a given address that has
// not failed: the member there serves the newest term, or its reply is not due yet.
func (r *Router) staysAtAlias() bool {
	member := r.Route().PID
	if !r.isIndirect.Load() || !r.isGiven(member) {
		return false
	}
	last := r.rowOf(member)
	isAwaited := !last.hasAnswered() && time.Since(last.openedAt) < aliasPatience
	return last.serves(r.search.term) || isAwaited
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
		case member.Id == actorname.MemberName(s.Group, node.ID(s.Id)):
			if from == nil || isThere { // after a move, the member is listed with two addresses
				from = member
			}
		case member.Id == actorname.MemberName(s.Group, 0) && isThere:
			from = member
		}
	}
	return from
}
