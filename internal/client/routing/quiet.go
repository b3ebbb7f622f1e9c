package routing

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A client polls only while it has requests, so all the hosts that it knows could be replaced while
// it is idle. Asking at intervals would keep an idle group busy. Instead, the client stays
// connected to all voters, and asks the others when it loses one. While a voter is not connected,
// the client asks again, and doubles the pause each time.
//
// The replies only renew the list of members. An idle client must not switch to a different group
// of the same name, because its program may hold an index of the former group.

// voterPauseMin is the first pause before the client asks the voters again.
const voterPauseMin = time.Second

// A voterContact tracks a client's connections to the voters.
type voterContact struct {
	isEnabled bool
	// voters are the voters in other actor systems, according to a status with this group ID and
	// commit index.
	voters             []*actor.PID
	group, commitIndex uint64
	// wasFirstListed is true once a status has listed the first given member.
	wasFirstListed bool
	// connected lists the addresses that have answered since their connection was last lost.
	connected []string
	// timer triggers the next status request to the voters, after pause. It is nil before the first
	// status.
	timer *time.Timer
	pause time.Duration
}

// keepContact records a current status, and keeps the client connected to its voters. It does
// nothing if a given member is in the client's own actor system, because the client can always ask
// that member.
func (r *Router) keepContact(from *actor.PID, s *raftpb.Status) {
	k := &r.contact
	if !k.isEnabled || r.isLocal(from) || slices.ContainsFunc(r.given, r.isLocal) {
		return
	}
	if k.timer == nil {
		k.pause, k.timer = voterPauseMin, time.AfterFunc(voterPauseMin, func() {
			persystem.IdleGate(r.system).Hold()
			r.client.Post(r.onVoterPauseOver)
		})
	}
	r.recordConnection(from.Address)
	k.commitIndex = s.CommitIndex
	isFirstListed := r.isListed(s, r.given[0])
	k.wasFirstListed = k.wasFirstListed || isFirstListed
	r.hasFirstLeft.Store(k.wasFirstListed && !isFirstListed)
	voters := slices.DeleteFunc(r.votersOf(s), r.isLocal)
	if k.group == s.GroupId && slices.EqualFunc(voters, k.voters, (*actor.PID).Equal) {
		return
	}
	k.voters, k.group = voters, s.GroupId
	k.pauseFor(voterPauseMin)
	for _, voter := range voters {
		if r.isUnconfirmed(voter) { // no poll asks it
			r.ask(voter, forContact)
		}
	}
}

// EndContact stops the timer and the notices of lost connections. It is the worker's last call.
func (r *Router) EndContact() {
	if k := &r.contact; k.timer != nil {
		k.timer.Stop()
		connectionsOf.Of(r.system).remove(r, k.connected)
	}
}

func (r *Router) recordConnection(address string) {
	if k := &r.contact; !slices.Contains(k.connected, address) {
		k.connected = append(k.connected, address)
		connectionsOf.Of(r.system).add(r, address)
	}
}

func (r *Router) onConnectionLost(address string) {
	k := &r.contact
	k.connected = slices.DeleteFunc(k.connected, func(a string) bool { return a == address })
	if r.isIndirect.Load() {
		r.search.pollAt = 0 // the next connection may lead to a different member
	}
	r.askVoters(address)
	k.pauseFor(voterPauseMin)
}

func (r *Router) onVoterPauseOver() {
	k := &r.contact
	isMissing := func(voter *actor.PID) bool {
		return !slices.Contains(k.connected, voter.Address) || r.isUnconfirmed(voter)
	}
	if slices.ContainsFunc(k.voters, isMissing) {
		r.askVoters("")
		k.pauseFor(2 * min(k.pause, math.MaxInt64/2))
	}
}

// askVoters requests the status of each voter, unless it is at the address except.
func (r *Router) askVoters(except string) {
	for _, voter := range r.contact.voters {
		if voter.Address != except {
			r.ask(voter, forContact)
		}
	}
}

// onVoterAnswered updates the list of voters, unless the status is outdated or from a different
// group. If the route's member is no longer in the group, it also changes the route to the sender
// of the status, because the next request might otherwise wait for a timeout.
func (r *Router) onVoterAnswered(asked *actor.PID, s *raftpb.Status) {
	from := r.senderOf(s, asked, r.contact.voters)
	if from == nil || s.GroupId != r.Group() {
		return
	}
	if s.CommitIndex < r.contact.commitIndex || len(s.Members) == 0 {
		r.recordConnection(from.Address)
		return
	}
	r.setMembers(s)
	r.keepContact(from, s)
	if route := r.Route(); !route.IsLocal && !r.isListed(s, route.PID) && r.isListed(s, from) {
		r.setRoute(from)
	}
}

// isListed reports whether a status lists any member at the host to which member leads.
func (t *Table) isListed(s *raftpb.Status, member *actor.PID) bool {
	address := t.Identify(member).Address
	isThere := func(m *raftpb.MemberInfo) bool { return m.Address == address }
	return slices.ContainsFunc(s.Members, isThere)
}

func (k *voterContact) pauseFor(pause time.Duration) {
	k.pause = pause
	k.timer.Reset(pause)
}

// connections lists, by address, the routers of an actor system to notify when that connection is
// next lost.
type connections struct {
	mu      sync.Mutex
	routers map[string][]*Router // guarded by mu
}

var connectionsOf = persystem.NewSlot(func(*actor.ActorSystem) *connections {
	return &connections{routers: map[string][]*Router{}}
})

// ReportLoss notifies the routers of an actor system that a connection was lost. It notifies each
// router once, although each failed dial repeats the report. It does not block.
func ReportLoss(system *actor.ActorSystem, address string) {
	c := connectionsOf.Of(system)
	c.mu.Lock()
	routers := c.routers[address]
	delete(c.routers, address)
	c.mu.Unlock()
	for _, r := range routers {
		r.client.Post(func() { r.onConnectionLost(address) })
	}
}

func (c *connections) add(r *Router, address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.routers[address] = append(c.routers[address], r)
}

func (c *connections) remove(r *Router, addresses []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isIt := func(other *Router) bool { return other == r }
	for _, address := range addresses {
		others := slices.DeleteFunc(c.routers[address], isIt)
		if c.routers[address] = others; len(others) == 0 {
			delete(c.routers, address)
		}
	}
}
