package remoting

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/envelope"
)

type memberKey struct {
	group string
	id    node.ID
}

// A member is the [node.Link] of a registered member.
type member struct {
	t *Transport
	memberKey

	// calls is held for reading during each call of inbox, so that there is none after Leave.
	calls sync.RWMutex
	inbox node.Receiver // guarded by calls; nil after Leave

	mu         sync.Mutex
	configured node.Configuration // guarded by mu
	// senders records the address from which each member's last envelope came. Guarded by mu.
	senders map[node.ID]string
	// leader records the ID and the address of the last heartbeat's sender. Guarded by mu.
	leader node.Member
}

// AdvertisedAddress returns the address of this system. The raft actor asks its group to record it,
// if the configuration lists a different one, or none as after a restore.
func (m *member) AdvertisedAddress() string { return m.t.self.Address }

// Send implements [node.Link].
func (m *member) Send(to node.ID, address string, e *node.PeerEnvelope) {
	e.Group, e.From, e.To = m.group, m.id, to
	m.mu.Lock()
	address = m.route(to, address)
	m.mu.Unlock()
	if address == m.t.self.Address {
		e.FromAddress = address
		if other := m.t.member(m.group, to); other != nil && other.deliver(e) {
			return
		}
	} else if p := m.t.peer(address); p != nil && !p.isUnreachable() {
		m.sendParts(p, e)
		return
	}
	dropAll(e.Forwards)
	m.reportUnreachable(to)
}

// route returns the address for the messages to a member. The caller holds mu.
//
// A member that is catching up may still have its leader's old address in its configuration. It
// receives the entry with the new address only if its replies reach the leader. Messages to the
// leader therefore go to the address from which its heartbeats come.
func (m *member) route(to node.ID, listed string) string {
	if to == m.leader.ID {
		return m.leader.Address
	}
	return cmp.Or(listed, m.senders[to])
}

// sendParts queues each part of an envelope as a record of its own, in the lane that suits it.
func (m *member) sendParts(p *peer, e *node.PeerEnvelope) {
	encode := func(part node.PeerEnvelope, requests ...envelope.Request) []byte {
		part.Group, part.From, part.To = e.Group, e.From, e.To
		return envelope.Append(nil, &part, requests...)
	}
	send := func(isBulk bool, part node.PeerEnvelope) {
		mayWait := len(part.Messages) > 0 && isCommitNotice(part.Messages[0])
		err := p.enqueue(record{isBulk: isBulk, mayWait: mayWait, data: encode(part)})
		if errors.Is(err, errTooLarge) && len(part.Messages) > 0 {
			m.call(func(inbox node.Receiver) { inbox.TooLarge(part.Messages[0]) })
		} else if err != nil {
			m.reportUnreachable(e.To)
		}
	}
	for k, message := range e.Messages {
		send(followsEntries(message), node.PeerEnvelope{Messages: e.Messages[k : k+1]})
	}
	for _, f := range e.Forwards {
		data, err := f.AppendRequest(nil)
		if err == nil {
			number := p.lastRequest.Add(1)
			data = encode(node.PeerEnvelope{}, envelope.Request{Number: number, Data: data})
			err = p.enqueue(record{isBulk: true, data: data, request: f, number: number})
		}
		if errors.Is(err, errTooLarge) {
			f.TooLarge()
		} else if err != nil {
			f.Drop()
		}
	}
	if e.Ack != nil || e.Checksum != nil || e.Room != nil {
		send(false, node.PeerEnvelope{Ack: e.Ack, Checksum: e.Checksum, Room: e.Room})
	}
	if e.Chunk != nil || e.Stopped {
		send(true, node.PeerEnvelope{Chunk: e.Chunk, Stopped: e.Stopped})
	}
}

// followsEntries reports whether a message must not overtake the entries before it.
func followsEntries(message node.Message) bool {
	switch message.(type) {
	case *node.AppendEntries, *node.TimeoutNow:
		return true
	}
	return isCommitNotice(message)
}

// isCommitNotice reports whether a message only announces the commit index.
func isCommitNotice(message node.Message) bool {
	heartbeat, ok := message.(*node.Heartbeat)
	return ok && heartbeat.Round == 0
}

// Configure implements [node.Link].
func (m *member) Configure(c node.Configuration) {
	m.mu.Lock()
	before, _ := m.configured.Member(m.id)
	leaderBefore, _ := m.configured.Member(m.leader.ID)
	if leader, _ := c.Member(m.leader.ID); leader != leaderBefore {
		m.leader = node.Member{} // it may have moved since its last heartbeat
	}
	m.configured = c
	m.mu.Unlock()
	// A lone voter needs no other member to record its address.
	isAlone := c.IsVoter(m.id) && c.VoterCount() == 1
	for _, listed := range c.Members {
		if listed.ID != m.id {
			m.t.peer(listed.Address) // connect before an election needs it
		} else if listed.Address != m.t.self.Address && listed.Address != before.Address &&
			!isAlone {
			// The application's logger may block, and the raft actor must not.
			go m.t.system.Logger().Error("other members cannot reach this one, because remoting "+
				"advertises a different address: pass the member's address to "+
				"remote.WithAdvertisedHost, or the advertised one to Client.ReplaceMember at "+
				"another member; if the address was mistyped, and the group has never worked, "+
				"start all founders again with empty stores",
				"group", m.group, "member", uint64(m.id),
				"address", listed.Address, "advertised", m.t.self.Address)
		}
	}
}

// Leave implements [node.Link].
func (m *member) Leave() {
	m.calls.Lock()
	hasLeft := m.inbox == nil
	m.inbox = nil
	m.calls.Unlock()
	if hasLeft {
		return
	}
	for id, address := range m.addresses() {
		m.Send(id, address, &node.PeerEnvelope{Stopped: true})
	}
	m.t.mu.Lock()
	defer m.t.mu.Unlock()
	delete(m.t.members, m.memberKey)
}

// addresses returns the addresses of the other members, and of senders outside the configuration.
func (m *member) addresses() map[node.ID]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := maps.Clone(m.senders)
	for _, listed := range m.configured.Members {
		all[listed.ID] = m.route(listed.ID, listed.Address)
	}
	delete(all, m.id)
	return all
}

func (m *member) hasMemberAt(address string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.configured.Members, func(listed node.Member) bool {
		return listed.Address == address
	})
}

// call calls f with the inbox. It returns false instead after Leave.
func (m *member) call(f func(node.Receiver)) bool {
	m.calls.RLock()
	defer m.calls.RUnlock()
	if m.inbox != nil {
		f(m.inbox)
	}
	return m.inbox != nil
}

// deliver delivers an envelope, and records the sender's address for replies. It returns false
// after Leave.
func (m *member) deliver(e *node.PeerEnvelope) bool {
	m.mu.Lock()
	if len(m.senders) > peersMax {
		clear(m.senders) // each sender's next envelope restores its address
	}
	m.senders[e.From] = e.FromAddress
	if m.hasLeadersHeartbeat(e) {
		m.leader = node.Member{ID: e.From, Address: e.FromAddress}
	}
	m.mu.Unlock()
	return m.call(func(inbox node.Receiver) { inbox.Deliver(e) })
}

// hasLeadersHeartbeat reports whether an envelope contains a heartbeat of this group's leader. A
// heartbeat does not count if the configuration lists a different incarnation for its sender,
// because the leader of an old group may have the same ID. The caller holds mu.
func (m *member) hasLeadersHeartbeat(e *node.PeerEnvelope) bool {
	for _, message := range e.Messages {
		if heartbeat, ok := message.(*node.Heartbeat); ok {
			listed, isListed := m.configured.Member(e.From)
			return !isListed || listed.Incarnation == heartbeat.FromIncarnation
		}
	}
	return false
}

func (m *member) reportUnreachable(id node.ID) {
	m.call(func(inbox node.Receiver) { inbox.Unreachable(id) })
}

func dropAll(requests []node.ForwardedRequest) {
	for _, f := range requests {
		f.Drop()
	}
}
