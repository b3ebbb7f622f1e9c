package routing

import (
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Requests through a follower are slower, and a leader that falls silent rejects nothing. So a
// client with requests polls the members, and follows the one that reports that it leads. The polls
// also open connections, which are then ready if the leader fails.

// The client polls every PollTicks, or every PollTicksMin until the leader answers and after a
// rejection.
const PollTicks, PollTicksMin = 1000, 100

// A leaderSearch is the state of the polls.
type leaderSearch struct {
	// pollAt is the time of the next poll, and readPollAt the earliest time at which a late read
	// causes one.
	pollAt, readPollAt int64
	// term is the highest term in any status of the group whose ID is group.
	group, term uint64
	// fromTerm is the lowest term whose results cause a poll, because a different member may lead.
	// Any goroutine may use it.
	fromTerm atomic.Uint64
	// fitLeader is a fit leader that has answered since the last poll, or nil.
	fitLeader *actor.PID
}

// Poll asks the members for their status, if that is due. A client that uses a local member asks
// only the local ones.
func (r *Router) Poll() {
	now := r.client.Now()
	r.checkOwnMember(now)
	if now < r.search.pollAt {
		return
	}
	r.search.pollAt, r.search.fitLeader = now+PollTicksMin, nil
	route := r.Route()
	for _, member := range r.Members() {
		if !route.IsLocal || r.isLocal(member) {
			r.ask(member, forRoute)
		}
	}
}

// PollBy makes the next poll due no later than at a tick, and returns its time.
func (r *Router) PollBy(tick int64) int64 {
	r.search.pollAt = min(r.search.pollAt, tick)
	return r.search.pollAt
}

// Discover makes the worker poll at once. It is safe for concurrent use.
func (r *Router) Discover() {
	r.client.Post(func() {
		r.search.pollAt = 0
		r.Poll()
	})
}

// OnResult causes a poll after the first result in a new term, or from a new member. It is safe for
// concurrent use.
func (r *Router) OnResult(term node.Term) {
	if uint64(term) >= r.search.fromTerm.Load() {
		r.search.fromTerm.Store(uint64(term) + 1)
		r.Discover()
	}
}

// OnLateRead polls the members while a read is late at the route. It changes the route to a fit
// leader if the current member reports that it is not fit, and reports whether it has done so.
// Silence proves nothing: the reply may wait behind a large answer on a narrow link.
func (r *Router) OnLateRead(now int64) (hasLeft bool) {
	if now >= r.search.readPollAt {
		r.search.readPollAt, r.search.pollAt = now+int64(CheckInterval/Tick), now
		return false
	}
	member, leader := r.Route().PID, r.search.fitLeader
	last := r.rowOf(member)
	isUnwell := last.hasAnswered() && last.report.grade != gradeFit
	if leader == nil || !isUnwell || IsSameMember(leader, member) {
		return false
	}
	r.setRoute(leader)
	return true
}

// onStatus records the group's ID, the leader and the voters from the reply to a poll.
func (r *Router) onStatus(asked *actor.PID, s *raftpb.Status) {
	from := r.senderOf(s, asked, r.Members())
	if from == nil || !r.isCurrent(from, s) {
		return
	}
	r.returnIfReady(from, s)
	if s.Role == raftpb.Status_LEADER || r.Route().IsLocal && s.Leader != 0 {
		r.search.pollAt = r.client.Now() + PollTicks
	}
	if s.Role == raftpb.Status_LEADER {
		r.follow(from, gradeOf(s))
	}
	r.client.OnStatus(s)
	if len(s.Members) == 0 { // it has lost its data, so it knows less than the client
		return
	}
	if r.isLocal(from) && s.Version > s.GroupVersion {
		// This program is newer than the group. Use the other voters only for streams, not for
		// requests: older members do not know which version a command of this program needs.
		r.setSources(s)
	} else {
		r.setMembers(s)
	}
	r.keepContact(from, s)
}

// isCurrent records the group's ID and the term in a status. It reports whether the status is from
// the client's group, and from its newest term.
func (r *Router) isCurrent(from *actor.PID, s *raftpb.Status) bool {
	isThere := func(given *actor.PID) bool { return given.Address == from.Address }
	isGiven := slices.ContainsFunc(r.given, isThere)
	if s.GroupId != 0 && (r.isLocal(from) || isGiven && !r.IsEmptyReplacement(s)) {
		r.adopt(s)
	}
	group := r.Group()
	if group != r.search.group { // a client that shares the table may have changed it
		r.search.group, r.search.term = group, 0
	}
	if s.Term < r.search.term || group != 0 && s.GroupId != 0 && group != s.GroupId {
		return false
	}
	r.search.term = s.Term
	return true
}

// follow changes the route to the leader. A client that only reads stays with a given member. A
// client that uses a local member never switches to a leader in another process, because the local
// member forwards its requests.
func (r *Router) follow(leader *actor.PID, g grade) {
	r.search.fitLeader = nil
	if g == gradeFit {
		r.search.fitLeader = leader
	}
	route := r.Route()
	isFree := r.client.HasProposed() || !r.isGiven(route.PID)
	if !isFree || r.staysAtAlias() || leader.Equal(route.PID) ||
		route.IsLocal && !r.isLocal(leader) {
		return
	}
	route.isDetour = true
	r.setRoute(leader)
	if !r.IsHarmlessDetour(route) {
		r.client.RepeatStuckCommands(route)
	}
}
