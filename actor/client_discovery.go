package raft

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
)

// Members returns the members that the client was given, and then the voters that it has found.
func (c *Client) Members() []*actor.PID { return slices.Clone(*c.known.Load()) }

// tryNextMember selects the next member, unless another request has done so.
func (w *clientWorker) tryNextMember(from *destination) {
	if w.client.route.Load() != from {
		return
	}
	w.discoverTerm.Store(0)
	w.next++
	if w.members[w.next%len(w.members)].Equal(from.pid) {
		w.next++
	}
	w.client.route.Store(w.client.resolve(w.members[w.next%len(w.members)]))
}

// onResult looks for the leader after the first result of a term or of a member. The way through a
// follower is slower. It is safe for concurrent use.
func (w *clientWorker) onResult(term Term) {
	if uint64(term) >= w.discoverTerm.Load() {
		w.discoverTerm.Store(uint64(term) + 1)
		w.post(membersNeeded{})
	}
}

// discover asks the known members for their status. This also connects to them before the leader
// ends. A client that uses a local member asks only the local ones.
func (w *clientWorker) discover(now int64) {
	if now < w.discoverAt {
		return
	}
	w.discoverAt = now + discoverTicksMin
	system, route := w.client.system, w.client.route.Load()
	for _, member := range w.members {
		if route.isLocal && !async.IsLocal(system, member) {
			continue
		}
		w.requestStatus(member)
	}
}

func (w *clientWorker) requestStatus(member *actor.PID) {
	self := actor.NewPID(w.client.system.Address(), w.self.Id)
	async.Post(w.client.system, member, &actor.MessageEnvelope{Message: &GetStatus{}, Sender: self})
}

// onStatus learns the leader and the voters. A client stays with its member if it only reads and
// that is well, and with local members in any case: they forward requests to a leader elsewhere.
func (w *clientWorker) onStatus(s *Status) {
	c := w.client
	var from *actor.PID
	for _, member := range w.members {
		switch isThere := member.Address == s.Address; member.Id {
		case Name(s.Group, ID(s.Id)):
			if from == nil || isThere { // it may have moved
				from = member
			}
		case Name(s.Group, 0): // any member there
			if isThere {
				from = member
			}
		}
	}
	fromIsLocal := from != nil && async.IsLocal(c.system, from)
	isGiven := slices.ContainsFunc(c.members, func(m *actor.PID) bool {
		return m.Address == from.GetAddress()
	})
	if (fromIsLocal || isGiven) && s.GroupId != 0 && c.groupID.Swap(s.GroupId) != s.GroupId {
		w.term = 0
	}
	if from != nil && w.checked != nil && isSameMember(from, w.checked.pid) {
		defer w.onChecked(s)
	}
	group := c.groupID.Load()
	if from == nil || s.Term < w.term || group != 0 && s.GroupId != 0 && group != s.GroupId {
		return
	}
	w.term = s.Term
	route := c.route.Load()
	if s.Role == Status_LEADER || route.isLocal && s.Leader != 0 {
		w.discoverAt = w.clock.Ticks() + discoverTicks
	}
	if s.Role == Status_LEADER {
		isFree := c.proposals.isUsed() || !slices.ContainsFunc(c.members, route.pid.Equal) ||
			w.unwell == route && gradeOf(s) == gradeFit
		if isFree && !from.Equal(route.pid) && (fromIsLocal || !route.isLocal) {
			c.route.Store(c.resolve(from))
			late := c.proposals.matching(w.isLate)
			if w.unwell == route {
				late = append(late, c.queries.matching(isMovableRead)...)
			}
			for _, o := range late {
				if o.to == route {
					w.stopWaiting(o)
				}
			}
		}
	}
	if s.Leader != 0 {
		w.onLeaderKnown(s.Term)
	}
	if fromIsLocal && s.Version > s.GroupVersion {
		return // older members do not know which version a command of this program needs
	}
	w.members = slices.Clip(c.members)
	for _, m := range s.Members {
		member := actor.NewPID(m.Address, Name(s.Group, ID(m.Id)))
		if _, exists := c.system.ProcessRegistry.GetLocal(member.Id); exists {
			member.Address = c.system.Address()
		} else if _, exists := c.system.ProcessRegistry.Get(member); m.Address == "" || !exists {
			continue // this system has no connections to others
		}
		if m.Voter && !slices.ContainsFunc(c.members, member.Equal) {
			w.members = append(w.members, member)
		}
	}
	known := w.members
	c.known.Store(&known)
}
