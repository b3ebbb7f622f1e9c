package routing

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// Tick is the unit of [Client.Now].
const Tick = 10 * time.Millisecond

// A Client is the owner of a [Router]. Its worker is the goroutine that calls the router's methods.
type Client interface {
	// Post makes the worker call f later. It does not block, and is safe for concurrent use.
	Post(f func())
	// Now returns the time in ticks. The clock may stand still while the client is idle.
	Now() int64
	// HasProposed reports whether the client has ever had a command.
	HasProposed() bool
	// OnStatus passes on a status of the client's group, unless its term is outdated.
	OnStatus(*raftpb.Status)
	// RepeatStuckCommands and RepeatLateReads make the client repeat the requests that wait too
	// long at a former route.
	RepeatStuckCommands(at *Route)
	RepeatLateReads(at *Route)
}

// A Route is the way to one member.
type Route struct {
	PID *actor.PID
	// Process is nil if there is no such actor.
	Process actor.Process
	// IsLocal is true if the member is in the client's actor system. IsRemoting is true if it is
	// reached through Proto.Actor's remoting.
	IsLocal, IsRemoting bool
	// isDetour is true if the client has left this member only because another is closer, and not
	// because of a fault. Owned by the worker.
	isDetour bool
}

// Resolve returns a new route to a member.
func (t *Table) Resolve(member *actor.PID) *Route {
	route := &Route{PID: member, IsLocal: t.isLocal(member)}
	if process, exists := t.system.ProcessRegistry.Get(member); exists {
		route.Process, route.IsRemoting = process, delivery.IsRemoting(process)
	}
	return route
}

// Name describes the member in an error. A client that knows only an address sends to the ID 0,
// which no member has.
func (r *Route) Name() string {
	if r.IsLocal {
		return r.PID.Id
	}
	return "the member at " + r.PID.Address
}

// A Router keeps the route of one client. Its methods and fields belong to the client's worker,
// except for those of the Table, and where stated otherwise.
type Router struct {
	*Table
	client Client
	inbox  *inbox
	// route is nil if there are no members. Any goroutine may read it.
	route atomic.Pointer[Route]
	// next is the index of the member to try next.
	next int

	search  leaderSearch
	own     ownCheck
	contact voterContact
}

// NewRouter returns a router whose route is first, which may be nil. With a test's clock,
// isRealTime is false, and the router sets no timer, which would make the run unrepeatable. Call
// Close and EndContact when the client ends.
func NewRouter(t *Table, client Client, first *actor.PID, isRealTime bool) *Router {
	r := &Router{Table: t, client: client, contact: voterContact{isEnabled: isRealTime}}
	r.inbox = &inbox{r, delivery.RandomName(t.system, "status")}
	t.system.ProcessRegistry.Add(r.inbox, r.inbox.name)
	if first != nil {
		r.route.Store(t.Resolve(first))
	}
	return r
}

// Close drops all further replies. It is safe for concurrent use.
func (r *Router) Close() { r.system.ProcessRegistry.Remove(r.system.NewLocalPID(r.inbox.name)) }

// Route returns the route for the next attempt, or nil if there are no members. It is safe for
// concurrent use.
func (r *Router) Route() *Route { return r.route.Load() }

// First returns the member that a new stream, or a new client with the same table, uses first. That
// is the first given member, as long as it belongs to the group. It is safe for concurrent use.
func (r *Router) First() *actor.PID {
	if r.HasFirstLeft() {
		return r.Route().PID
	}
	return r.given[0]
}

// TryNext changes the route to the next member after an attempt has failed, unless the client has
// already left the attempt's route. It does not call the client, except for Now and Post.
func (r *Router) TryNext(failed *Route) {
	if r.Route() != failed {
		return
	}
	r.search.fromTerm.Store(0)
	members, skipped := r.Members(), []*actor.PID{failed.PID}
	if len(members) > len(r.given)+1 { // the member behind a failed alias has probably failed, too
		skipped = append(skipped, r.Identify(failed.PID))
	}
	r.next++
	for range skipped {
		if slices.ContainsFunc(skipped, members[r.next%len(members)].Equal) {
			r.next++
		}
	}
	r.setRoute(members[r.next%len(members)])
}

// IsHarmlessDetour reports whether the client has left a route only for a closer member, and the
// member there still works.
func (r *Router) IsHarmlessDetour(former *Route) bool {
	return former.isDetour && r.rowOf(former.PID).serves(r.search.term)
}

// AddIdleTime accounts for ticks that the client's clock has missed while it stood still.
func (r *Router) AddIdleTime(ticks int64) {
	r.search.pollAt -= ticks
	r.own.checkAt -= ticks
}

func (r *Router) setRoute(member *actor.PID) {
	next := r.Resolve(member)
	if former := r.route.Swap(next); former.IsLocal && !next.IsLocal {
		r.own = ownCheck{checkAt: r.client.Now() + awayTicks}
		r.client.Post(func() { r.ask(former.PID, forRoute) }) // errors quote its report
	}
}
