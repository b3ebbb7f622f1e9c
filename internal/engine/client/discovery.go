package client

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Members implements raft.Client.Members.
func (c *Client) Members() []*actor.PID { return slices.Clone(c.table.members()) }

// Discovered returns the known members that are not in the client's configuration, and the id of
// their group.
func (c *Client) Discovered() (members []*actor.PID, group uint64) {
	return c.Members()[len(c.members):], c.groupID.Load()
}

// HasFirstLeft reports whether the group once had a member at the first configured address, and has
// none there now. That host may be gone, so asking it may cost a timeout.
func (c *Client) HasFirstLeft() bool { return c.table.hasFirstLeft.Load() }

// Discover makes the client ask for the members, as it does at its first request. It does not wait.
func (c *Client) Discover() { c.worker.post(membersNeeded{}) }

// firstSource returns the member that a new stream of applied commands, or a client from
// NewSibling, uses first. That is the first configured member, as long as it belongs to the group.
func (c *Client) firstSource() *actor.PID {
	if c.HasFirstLeft() {
		return c.route.Load().pid
	}
	return c.members[0]
}

// tryNextMember routes the requests to the next known member, unless the client has already left
// from because of another request.
func (w *clientWorker) tryNextMember(from *destination) {
	if w.client.route.Load() != from {
		return
	}
	w.discoverTerm.Store(0)
	members := w.client.table.members()
	w.next++
	if members[w.next%len(members)].Equal(from.pid) {
		w.next++
	}
	w.setRoute(members[w.next%len(members)])
}

// abandonAt abandons the matching attempts at a member that the client has left.
func (w *clientWorker) abandonAt(
	former *destination, l *requestList, matches func(*clientRequest) bool,
) {
	w.abandonAll(l, func(o *clientRequest) bool { return o.attempt.to == former && matches(o) })
}

// onResult starts a search for the leader after the first result in a new term, or from a new
// member, because requests through a follower are slower. It is safe for concurrent use.
func (w *clientWorker) onResult(term node.Term) {
	w.client.leaders.record(term, 0, false)
	if uint64(term) >= w.discoverTerm.Load() {
		w.discoverTerm.Store(uint64(term) + 1)
		w.post(membersNeeded{})
	}
}

// discover asks the known members for their status. This also opens connections to them, which are
// then ready if the leader fails. A client that uses a local member asks only the local ones.
func (w *clientWorker) discover(now int64) {
	w.checkOwnMember(now)
	if now < w.discoverAt {
		return
	}
	w.discoverAt, w.fitLeader = now+discoverTicksMin, nil
	c, route := w.client, w.client.route.Load()
	for _, member := range c.table.members() {
		if !route.isLocal || async.IsLocal(c.system, member) {
			c.table.poll(member)
		}
	}
}

// onStatus records the group id, the leader and the voters from a member's status.
func (w *clientWorker) onStatus(s *raftpb.Status) {
	c := w.client
	from := memberOf(s, c.table.members())
	if from == nil {
		return
	}
	fromIsLocal := async.IsLocal(c.system, from)
	isGiven := slices.ContainsFunc(c.members, func(m *actor.PID) bool {
		return m.Address == from.Address
	})
	if (fromIsLocal || isGiven) && s.GroupId != 0 {
		c.groupID.Store(s.GroupId)
	}
	group := c.groupID.Load()
	if group != w.group { // a client that shares groupID may have changed it
		w.group, w.term = group, 0
	}
	if s.Term < w.term || group != 0 && s.GroupId != 0 && group != s.GroupId {
		return
	}
	w.term = s.Term
	w.returnIfReady(from, s)
	if s.Role == raftpb.Status_LEADER || c.route.Load().isLocal && s.Leader != 0 {
		w.discoverAt = w.clock.Ticks() + discoverTicks
	}
	if s.Role == raftpb.Status_LEADER {
		w.follow(from, gradeOf(s))
		w.leaveStalledMembers(s)
	}
	if s.Leader != 0 {
		c.leaders.record(node.Term(s.Term), node.ID(s.Leader), false)
		w.onLeaderKnown(s.Term)
	}
	w.keepContact(from, s)
	voters := c.withVoters(s)
	if fromIsLocal && s.Version > s.GroupVersion {
		// This program is newer than the group. Use the other voters only for streams, not for requests:
		// older members do not know which version a command of this program needs.
		c.table.setSources(voters)
		return
	}
	c.table.setMembers(voters)
}

// follow routes the client's requests to the leader. A client that only reads stays with a
// configured member. A client that uses a local member never switches to a leader in another
// process, because the local member forwards its requests.
func (w *clientWorker) follow(leader *actor.PID, g grade) {
	c, route := w.client, w.client.route.Load()
	w.fitLeader = nil
	if g == gradeFit {
		w.fitLeader = leader
	}
	isFree := c.hasProposed() || !slices.ContainsFunc(c.members, route.pid.Equal)
	if isFree && !leader.Equal(route.pid) && (async.IsLocal(c.system, leader) || !route.isLocal) {
		route.isDetour = true
		if w.setRoute(leader); !c.table.serves(route.pid, w.term) {
			w.abandonAt(route, &c.commands, (*clientRequest).isStuck)
		}
	}
}

func (c *Client) hasProposed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.commands.nextSequence > 1
}

// memberOf returns the member that has sent a status, or nil.
func memberOf(s *raftpb.Status, members []*actor.PID) (from *actor.PID) {
	for _, member := range members {
		switch isThere := member.Address == s.Address; member.Id {
		case process.MemberName(s.Group, node.ID(s.Id)):
			if from == nil || isThere { // after a move, the member is listed with two addresses
				from = member
			}
		case process.MemberName(s.Group, 0): // ID 0 matches any member at that address
			if isThere {
				from = member
			}
		}
	}
	return from
}

// withVoters returns the configured members, followed by the other voters in a status.
func (c *Client) withVoters(s *raftpb.Status) []*actor.PID {
	isGiven := func(voter *actor.PID) bool { return slices.ContainsFunc(c.members, voter.Equal) }
	return append(slices.Clip(c.members), slices.DeleteFunc(c.votersOf(s), isGiven)...)
}

// votersOf returns the voters in a status that this actor system can address.
func (c *Client) votersOf(s *raftpb.Status) (members []*actor.PID) {
	for _, m := range s.Members {
		member := actor.NewPID(m.Address, process.MemberName(s.Group, node.ID(m.Id)))
		if _, exists := c.system.ProcessRegistry.GetLocal(member.Id); exists {
			member.Address = c.system.Address()
		} else if _, exists := c.system.ProcessRegistry.Get(member); m.Address == "" || !exists {
			continue // this actor system cannot reach the address
		}
		if m.Voter {
			members = append(members, member)
		}
	}
	return members
}
