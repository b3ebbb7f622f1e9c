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

// Discovered returns the known members that the client was not given, and the id of their group.
func (c *Client) Discovered() (members []*actor.PID, group uint64) {
	return c.Members()[len(c.members):], c.groupID.Load()
}

// HasFirstLeft reports whether the group has had a member at the first given address, and has none
// now. That host may be gone, and cost a timeout.
func (c *Client) HasFirstLeft() bool { return c.table.hasFirstLeft.Load() }

// Discover has the client ask for the members, as it does at its first request. It does not wait.
func (c *Client) Discover() { c.worker.post(membersNeeded{}) }

// firstSource returns the member at which a stream or a sibling begins. That is the first given
// one while it belongs to the group.
func (c *Client) firstSource() *actor.PID {
	if c.HasFirstLeft() {
		return c.route.Load().pid
	}
	return c.members[0]
}

// tryNextMember selects the next member, unless another request has done so.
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

// onResult looks for the leader after the first result of a term or of a member. The way through a
// follower is slower. It is safe for concurrent use.
func (w *clientWorker) onResult(term node.Term) {
	w.client.leaders.record(term, 0, false)
	if uint64(term) >= w.discoverTerm.Load() {
		w.discoverTerm.Store(uint64(term) + 1)
		w.post(membersNeeded{})
	}
}

// discover asks the known members for their status. This also connects to them before the leader
// ends. A client that uses a local member asks only the local ones.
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

// onStatus learns the group, the leader and the voters.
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
	if group != w.group { // a sibling may have found the new group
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
		// Older members do not know which version a command of this program needs.
		c.table.setSources(voters)
		return
	}
	c.table.setMembers(voters)
}

// follow goes to the leader. A client stays with a given member if it only reads, and with local
// members in any case: they forward requests to a leader elsewhere.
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
			if from == nil || isThere { // it may have moved
				from = member
			}
		case process.MemberName(s.Group, 0): // any member there
			if isThere {
				from = member
			}
		}
	}
	return from
}

// withVoters returns the members that the client was given, and then the other voters in a status.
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
			continue // this system has no connections to others
		}
		if m.Voter {
			members = append(members, member)
		}
	}
	return members
}
