package link

import (
	"cmp"
	"slices"

	"example.com/raftactor/node"
)

// deliver delivers an envelope from another system to its member.
func (c *conn) deliver(e *node.PeerEnvelope, forwards []answer) {
	m := c.t.member(e.Group, e.To)
	if m == nil {
		c.t.metrics.drop(dropNoMember, 1)
		c.declineForwards(forwards)
		return
	}
	e.FromAddress = c.remote.address
	if !m.screen(e, c) {
		c.t.metrics.drop(dropNotAdmitted, 1)
		c.declineForwards(forwards)
		return
	}
	for _, message := range e.Messages {
		message.Head().FromSystem = c.identity.System
	}
	if !m.isConfigured(e.From) {
		c.declineForwards(forwards) // accept forwarded requests from members only
		forwards = nil
	}
	e.Forwards = slices.Grow(e.Forwards, len(forwards))
	for _, encoded := range forwards {
		if f := c.acceptForward(m, encoded); f != nil {
			e.Forwards = append(e.Forwards, f)
		}
	}
	if !m.call(func(inbox node.Receiver) { inbox.Deliver(e) }) {
		dropForwards(e)
	}
}

// screen reports whether an envelope may be delivered. It also reports a refusal to the log and to
// the member.
func (m *member) screen(e *node.PeerEnvelope, c *conn) bool {
	s := m.receiver
	isAdmitted, isVouched := true, false
	if s != nil {
		m.call(func(node.Receiver) { isAdmitted, isVouched = s.Admits(e), s.Vouches(e) })
	}
	if !isAdmitted {
		return false
	}
	err := m.admit(e, c, isVouched)
	if err != nil {
		c.peer.reportRefusal(err)
		if s != nil {
			m.call(func(node.Receiver) { s.Refused(e) })
		}
	}
	return err == nil
}

// admit returns an error unless the system at the other end of c may send envelopes in the name of
// the member e.From. It also records the new address of a member that has moved.
func (m *member) admit(e *node.PeerEnvelope, c *conn, isVouched bool) error {
	from, address := e.From, c.remote.address
	m.mu.RLock()
	known, _ := m.configured.Member(from)
	route := cmp.Or(m.moved[from], known.Address)
	m.mu.RUnlock()
	switch {
	case !m.mayRunIn(from, c.identity.System):
		c.peer.sendClaim(m.newClaim(from, true))
		return refuse("%q at %s speaks for member %d of group %q, which belongs to system %q: to "+
			"move a member to another system without its data, remove it and add it again",
			c.remote.system, address, from, m.group, known.System)
	case known.Address != "" && known.Address != address && !isVouched &&
		!hasMoved(e, known, route == address):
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

func (m *member) isConfigured(id node.ID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, isConfigured := m.configured.Member(id)
	return isConfigured
}

// hasMoved reports whether the sender of an envelope is a member that has moved to a different
// address. As evidence, the sender must know the incarnation of the member's storage.
func hasMoved(e *node.PeerEnvelope, known node.Member, isAdmitted bool) bool {
	if len(e.Messages) == 0 {
		return isAdmitted
	}
	for _, m := range e.Messages {
		if m.Head().FromIncarnation != known.Incarnation {
			return false
		}
	}
	return known.Incarnation != 0
}
