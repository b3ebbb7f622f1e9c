package client

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// A client's own member is a configured member that runs in its actor system. Local queries never
// leave that member. Other requests leave it when it is late or has no leader, and the client then
// follows the leader. If the client stayed with the leader, the reads of all processes would
// eventually end up there. So a client that has left its own member polls it, and returns to it
// when it is ready.

// awayTicks is the time from leaving the own member to the first check, because a member needs some
// time to notice its own fault. Further checks follow every ownCheckTicks.
const awayTicks, ownCheckTicks = 300, 100

// ownMember returns the client's own member, or nil. If there are several, it prefers the one that
// currently gets the requests. It is safe for concurrent use.
func (c *Client) ownMember() *actor.PID {
	route := c.route.Load()
	if route == nil {
		return nil
	}
	if c.isRunningHere(route.pid) && slices.ContainsFunc(c.members, route.pid.Equal) {
		return route.pid
	}
	if k := slices.IndexFunc(c.members, c.isRunningHere); k >= 0 {
		return c.members[k]
	}
	return nil
}

func (c *Client) isRunningHere(member *actor.PID) bool {
	_, exists := c.system.ProcessRegistry.GetLocal(member.Id)
	return exists && async.IsLocal(c.system, member)
}

// localDestination returns the member for the next attempt of a query that allows a stale state.
func (o *clientRequest) localDestination() *destination {
	c := o.list.client
	own, route := c.ownMember(), c.route.Load()
	switch last := o.lastRejection.GetCode(); {
	case own == nil && last == raftpb.Code_NOT_LEADER:
		return route
	case own == nil, last == raftpb.Code_STOPPED:
		return c.runningMember(route)
	case len(c.members) > 1 && own == route.pid:
		return route // after a failure, the client tries the next configured member
	}
	return c.resolve(own) // a failure does not change the route
}

// runningMember returns route, unless that member is missing and a different member is known to
// run. While the group has no majority, other requests move the route through all members in turn,
// including the silent ones.
func (c *Client) runningMember(route *destination) *destination {
	if c.table.isMissing(route.pid) {
		if member, _ := c.leaderlessMember(); member != nil {
			return c.resolve(member)
		}
	}
	return route
}

// setRoute changes the client's member. The caller may hold the mutex.
func (w *clientWorker) setRoute(member *actor.PID) {
	next := w.client.resolve(member)
	if former := w.client.route.Swap(next); former.isLocal && !next.isLocal {
		w.ownCheckAt, w.mayReturn = w.clock.Ticks()+awayTicks, false
		w.post(ownMemberLeft{former.pid})
	}
}

// checkOwnMember polls the configured member in the client's actor system, if the client currently
// sends its requests elsewhere.
func (w *clientWorker) checkOwnMember(now int64) {
	c := w.client
	if route := c.route.Load(); route == nil || route.isLocal || now < w.ownCheckAt {
		return
	}
	w.ownCheckAt = now + ownCheckTicks
	if own := c.ownMember(); own != nil {
		w.mayReturn = true
		c.table.poll(own)
	}
}

// returnIfReady moves the client to the sender of a status, if that is its own member and serves
// requests again. The member need not be fit to lead.
func (w *clientWorker) returnIfReady(from *actor.PID, s *raftpb.Status) {
	c, route := w.client, w.client.route.Load()
	if !w.mayReturn || route.isLocal || !raftstatus.IsReady(s) || c.ownMember() != from {
		return
	}
	w.setRoute(from)
	w.abandonAt(route, &c.queries, (*clientRequest).isLateRead)
	// If the member that the client leaves is the leader, its commands are only slow. Repeating them
	// would add a second entry for each.
	route.isDetour = raftstatus.AddressOf(s, s.Leader) == route.pid.Address
	if !route.isDetour {
		w.abandonAt(route, &c.commands, (*clientRequest).isStuck)
	}
}
