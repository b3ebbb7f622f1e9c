package link

import (
	"cmp"
	"sync"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/node"
)

// A member is a registered one: a [node.Link].
type member struct {
	t     *Transport
	group string
	id    node.ID
	inbox node.Receiver

	// mu is held for reading during calls of inbox, so that there are none after Leave.
	mu         sync.RWMutex
	hasLeft    bool               // guarded by mu
	configured node.Configuration // guarded by mu
	// moved has the addresses of members that differ from the configuration, or are not in it: the
	// member has sent something from there. Guarded by mu.
	moved map[node.ID]string
}

// movedMax limits the known addresses of members that are not in the configuration.
const movedMax = 1 << 10

var _ node.Link = (*member)(nil)

// Send implements [node.Link].
func (m *member) Send(to node.ID, address string, e *node.PeerEnvelope) {
	e.Group, e.From, e.To = m.group, m.id, to
	m.mu.RLock()
	if moved := m.moved[to]; moved != "" {
		address = moved
	}
	m.mu.RUnlock()
	if address == "" || address == m.t.cfg.Address {
		m.sendLocally(e)
		return
	}
	m.split(e, func(kind connKind, part *node.PeerEnvelope) bool {
		if m.t.peer(address).outbound[kind].send(newEnvelopeItem(m, part), isUrgent(part)) {
			return true
		}
		m.t.metrics.drop(dropUnreachable, 1)
		dropForwards(part)
		if part.Messages != nil && kind == entriesConn {
			m.call(func(inbox node.Receiver) { inbox.Unreachable(to) })
		}
		return false
	})
}

// sendLocally delivers to a member in this system.
func (m *member) sendLocally(e *node.PeerEnvelope) {
	other := m.t.member(m.group, e.To)
	if other == nil || !other.call(func(inbox node.Receiver) { inbox.Deliver(e) }) {
		dropForwards(e)
		m.call(func(inbox node.Receiver) { inbox.Unreachable(e.To) })
	}
}

func dropForwards(e *node.PeerEnvelope) {
	for _, f := range e.Forwards {
		f.Drop()
	}
}

// split passes on the parts of an envelope for each kind of connection. A part has frameBytes at
// most, or one message or request. After one that was not sent, there are no more of its kind.
func (m *member) split(e *node.PeerEnvelope, send func(connKind, *node.PeerEnvelope) bool) {
	if len(e.Messages) == 1 && len(e.Forwards) == 0 && e.Chunk == nil && e.Ack == nil &&
		e.Checksum == nil { // most envelopes
		send(connFor(e.Messages[0]), e)
		return
	}
	var parts [connKinds]*node.PeerEnvelope
	var sizes [connKinds]int
	var failed [connKinds]bool
	flush := func(kind connKind) {
		if parts[kind] != nil && failed[kind] {
			dropForwards(parts[kind])
		} else if parts[kind] != nil {
			failed[kind] = !send(kind, parts[kind])
		}
		parts[kind], sizes[kind] = nil, 0
	}
	part := func(kind connKind, bytes int) *node.PeerEnvelope {
		if sizes[kind]+bytes > frameBytes {
			flush(kind)
		}
		if parts[kind] == nil {
			parts[kind] = &node.PeerEnvelope{Group: e.Group, From: e.From, To: e.To}
		}
		sizes[kind] += bytes
		return parts[kind]
	}
	for _, message := range e.Messages {
		p := part(connFor(message), messageBytes(message))
		p.Messages = append(p.Messages, message)
	}
	for _, f := range e.Forwards {
		p := part(entriesConn, itemBytes+f.Bytes())
		p.Forwards = append(p.Forwards, f)
	}
	if e.Chunk != nil {
		part(snapshotConn, 0).Chunk = e.Chunk
	}
	if e.Ack != nil {
		part(controlConn, 0).Ack = e.Ack
	}
	if e.Checksum != nil {
		part(controlConn, 0).Checksum = e.Checksum
	}
	for kind := range connKinds {
		flush(kind)
	}
}

// connFor returns the kind of connection for a message.
func connFor(m node.Message) connKind {
	switch m.(type) {
	case *node.AppendEntries, *node.TimeoutNow:
		return entriesConn
	}
	if isCommitNotice(m) {
		return entriesConn
	}
	return controlConn
}

// isCommitNotice reports whether a message only has the commit index. Under load, entries follow
// within microseconds, and it shares their frame. A frame of its own would wake both processes.
func isCommitNotice(m node.Message) bool {
	h, ok := m.(*node.Heartbeat)
	return ok && h.Round == 0
}

// isUrgent reports whether an envelope must not wait for others.
func isUrgent(e *node.PeerEnvelope) bool {
	for _, m := range e.Messages {
		if !isCommitNotice(m) {
			return true
		}
	}
	return len(e.Messages) == 0 || len(e.Forwards) > 0
}

// call calls the inbox. It returns false after Leave.
func (m *member) call(f func(node.Receiver)) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if !m.hasLeft {
		f(m.inbox)
	}
	return !m.hasLeft
}

// Configure implements [node.Link].
func (m *member) Configure(c node.Configuration) {
	m.mu.Lock()
	before := m.configured
	if m.hasLeft {
		c = node.Configuration{}
	}
	m.configured = c
	for _, other := range c.Members {
		old, _ := before.Member(other.ID)
		if m.moved[other.ID] == other.Address || old.Address != other.Address {
			delete(m.moved, other.ID)
		}
	}
	m.mu.Unlock()
	m.t.usePeers(c, 1)
	m.t.usePeers(before, -1)
}

// Leave implements [node.Link].
func (m *member) Leave() {
	m.mu.Lock()
	hasLeft := m.hasLeft
	m.hasLeft = true
	m.mu.Unlock()
	if hasLeft {
		return
	}
	for id, address := range m.addresses() {
		stopped := &node.PeerEnvelope{Group: m.group, From: m.id, To: id, Stopped: true}
		m.t.peer(address).outbound[entriesConn].send(newEnvelopeItem(m, stopped), true)
	}
	m.Configure(node.Configuration{})
	m.t.mu.Lock()
	defer m.t.mu.Unlock()
	delete(m.t.members, memberKey{m.group, m.id})
}

// addresses returns the other members' addresses in other systems.
func (m *member) addresses() map[node.ID]string {
	m.mu.RLock()
	defer m.mu.RUnlock()
	addresses := map[node.ID]string{}
	for _, other := range m.configured.Members {
		addresses[other.ID] = other.Address
	}
	for id, address := range m.moved {
		addresses[id] = address
	}
	for id, address := range addresses {
		if address == "" || address == m.t.cfg.Address {
			delete(addresses, id)
		}
	}
	return addresses
}

// admit checks whether another system may speak for the sender of an envelope, and records the
// address of a member that has moved.
func (m *member) admit(e *node.PeerEnvelope, c *conn) error {
	from, address := e.From, c.remote.address
	m.mu.RLock()
	known, _ := m.configured.Member(from)
	route := cmp.Or(m.moved[from], known.Address)
	m.mu.RUnlock()
	switch {
	case known.System != "" && known.System != c.identity.System:
		return refuse("%q at %s speaks for member %d of group %q, which belongs to system %q: to "+
			"move a member to another system, remove it and add it again",
			c.remote.system, address, from, m.group, known.System)
	case known.Address != "" && known.Address != address && !hasMoved(e, known, route == address):
		return refuse("%q at %s speaks for member %d of group %q, whose address is %s: check the "+
			"members' addresses", c.remote.system, address, from, m.group, known.Address)
	case route == address:
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.moved, from)
	if known.Address != address && len(m.moved) < movedMax {
		if m.moved == nil {
			m.moved = map[node.ID]string{}
		}
		m.moved[from] = address
	}
	return nil
}

// isReceiver reports whether another member may belong to a system. The system at its address may
// be another one by now.
func (m *member) isReceiver(id node.ID, system string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	known, _ := m.configured.Member(id)
	return known.System == "" || known.System == system
}

func (m *member) isConfigured(id node.ID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, isConfigured := m.configured.Member(id)
	return isConfigured
}

// hasMoved reports whether the sender of an envelope is a member that has moved to another address:
// it knows the incarnation of the member's storage.
func hasMoved(e *node.PeerEnvelope, known node.Member, isAdmitted bool) bool {
	for _, m := range e.Messages {
		if m.Head().FromIncarnation != known.Incarnation {
			return false
		}
	}
	return known.Incarnation != 0 && (isAdmitted || len(e.Messages) > 0)
}

// deliver delivers an envelope from another system to its member.
func (c *conn) deliver(e *node.PeerEnvelope, forwards []answer) {
	m := c.t.member(e.Group, e.To)
	if m == nil {
		c.t.metrics.drop(dropNoMember, 1)
		c.declineForwards(forwards)
		return
	}
	if err := m.admit(e, c); err != nil {
		c.t.metrics.drop(dropNotAdmitted, 1)
		c.declineForwards(forwards)
		c.peer.reportRefusal(err)
		return
	}
	e.FromAddress = c.remote.address
	for _, message := range e.Messages {
		message.Head().FromSystem = c.identity.System
	}
	if !m.isConfigured(e.From) {
		c.declineForwards(forwards) // they are checked by members only
		forwards = nil
	}
	for _, encoded := range forwards {
		if f := c.acceptForward(m, encoded); f != nil {
			e.Forwards = append(e.Forwards, f)
		}
	}
	if !m.call(func(inbox node.Receiver) { inbox.Deliver(e) }) {
		dropForwards(e)
	}
}

// A checkedForward is a forwarded request that Config.Authorize can see. No other is delivered.
type checkedForward interface {
	Request() proto.Message
	Deny(reason error)
}

// acceptForward decodes and authorizes a forwarded request, or answers it and returns nil.
func (c *conn) acceptForward(m *member, encoded answer) (f node.ForwardedRequest) {
	var err error
	reply := c.replyTo(encoded.number)
	m.call(func(inbox node.Receiver) { f, err = inbox.NewForward(encoded.data, reply) })
	if err != nil {
		c.t.Warn("invalid forwarded request", c.remote.address, err)
	}
	checked, ok := f.(checkedForward)
	if !ok {
		reply(nil)
		return nil
	}
	if err := c.t.cfg.Authorize(c.identity, Request{m.group, m.id, checked.Request()}); err != nil {
		c.t.metrics.drop(dropNotAuthorized, 1)
		checked.Deny(err)
		return nil
	}
	return f
}

// declineForwards reports that no member has received the requests.
func (c *conn) declineForwards(forwards []answer) {
	for _, f := range forwards {
		c.replyTo(f.number)(nil)
	}
}

// replyTo returns a function that sends the reply to a forwarded request.
func (c *conn) replyTo(number uint64) func([]byte) {
	return func(data []byte) {
		i := item{answer: &answer{number, data}, bytes: itemBytes + len(data)}
		if !c.peer.outbound[controlConn].send(i, true) {
			c.t.metrics.drop(dropUnreachable, 1)
		}
	}
}
