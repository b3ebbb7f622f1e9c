package routing

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// A client's own member is a given member that runs in its actor system. Local queries never leave
// that member. Other requests leave it when it is late or has no leader, and the client then
// follows the leader. If the client stayed with the leader, the reads of all processes would
// eventually end up there. So a client that has left its own member polls it, and returns to it
// when it is ready.

// awayTicks is the time from leaving the own member to the first check, because a member needs some
// time to notice its own fault. Further checks follow every ownCheckTicks.
const awayTicks, ownCheckTicks = 300, 100

// An ownCheck is the state of these checks. mayReturn is true once the first has begun.
type ownCheck struct {
	checkAt   int64
	mayReturn bool
}

// LocalRoute returns the route for a query that allows a stale state. last is the code of the
// query's last rejection, if any. It is safe for concurrent use.
func (r *Router) LocalRoute(last raftpb.Code) *Route {
	own, route := r.ownMember(), r.Route()
	switch {
	case own == nil && last == raftpb.Code_NOT_LEADER:
		return route
	case own == nil, last == raftpb.Code_STOPPED:
		// While the group has no majority, other requests move the route through all members in
		// turn, including the silent ones.
		if r.rowOf(route.PID).isMissing() {
			if running, _ := r.Leaderless(); running != nil {
				return r.Resolve(running)
			}
		}
		return route
	case len(r.given) > 1 && own == route.PID:
		return route // after a failure, the client tries the next given member
	}
	return r.Resolve(own) // a failure does not change the route
}

// ownMember returns the client's own member, or nil. If there are several, it prefers the one that
// currently gets the requests. It is safe for concurrent use.
func (r *Router) ownMember() *actor.PID {
	if member := r.Route().PID; r.isRunningHere(member) && r.isGiven(member) {
		return member
	}
	if k := slices.IndexFunc(r.given, r.isRunningHere); k >= 0 {
		return r.given[k]
	}
	return nil
}

// checkOwnMember polls the client's own member, if the client currently sends its requests
// elsewhere.
func (r *Router) checkOwnMember(now int64) {
	if route := r.Route(); route == nil || route.IsLocal || now < r.own.checkAt {
		return
	}
	r.own.checkAt = now + ownCheckTicks
	if own := r.ownMember(); own != nil {
		r.own.mayReturn = true
		r.ask(own, forRoute)
	}
}

// returnIfReady changes the route to the sender of a status, if that is the client's own member and
// serves requests again. The member need not be fit to lead.
func (r *Router) returnIfReady(from *actor.PID, s *raftpb.Status) {
	route := r.Route()
	if !r.own.mayReturn || route.IsLocal || !raftstatus.IsReady(s) || r.ownMember() != from {
		return
	}
	r.setRoute(from)
	r.client.RepeatLateReads(route)
	// If the member that the client leaves is the leader, its commands are only slow. Repeating
	// them would add a second entry for each.
	route.isDetour = raftstatus.AddressOf(s, s.Leader) == route.PID.Address
	if !route.isDetour {
		r.client.RepeatStuckCommands(route)
	}
}
