package link

import "example.com/raftactor/node"

// Followers exchange no messages, so a broken route between them would show only when they have to
// elect a leader. But their systems keep control connections to each other. Members learn which of
// these are missing, and report that to their leaders.

// disconnectedTicks is the time without a connection after which a peer is disconnected. A new dial
// and a failover are over by then.
const disconnectedTicks = 2

// Disconnected implements [hooks.Link].
func (m *member) Disconnected() uint64 { return m.membersAt((*peer).isDisconnected) }

// Listening implements [hooks.Link].
func (m *member) Listening() uint64 {
	return m.membersAt(func(p *peer) bool { return p.isListening })
}

// membersAt returns the bits of the other members whose systems match.
func (m *member) membersAt(matches func(*peer) bool) (bits uint64) {
	m.mu.RLock()
	members := m.configured.Members
	m.mu.RUnlock()
	m.t.mu.RLock()
	defer m.t.mu.RUnlock()
	for k, other := range members {
		p := m.t.peers[other.Address]
		if other.ID != m.id && p != nil && matches(p) {
			bits |= 1 << k
		}
	}
	return bits
}

// isDisconnected is called with the mutex of the transport.
func (p *peer) isDisconnected() bool { return p.missedTicks >= disconnectedTicks }

// updateConnectivity lets ticks pass for the peers that lack a connection, and notifies the members
// of a change.
func (t *Transport) updateConnectivity(ticks int) {
	t.mu.Lock()
	dialed, hasChanged := t.dialedPeersLocked(), false
	for _, p := range t.peers {
		isConnected, isListening := dialed[p]
		wasDisconnected := p.isDisconnected()
		p.missedTicks = min(p.missedTicks+ticks, disconnectedTicks)
		if isConnected || p.uses == 0 {
			p.missedTicks = 0
		}
		hasChanged = hasChanged || p.isDisconnected() != wasDisconnected
		// The loss is reported together with the disconnection, so that members wake only once.
		if isListening != p.isListening && (isListening || p.isDisconnected()) {
			p.isListening, hasChanged = isListening, true
		}
	}
	t.mu.Unlock()
	if !hasChanged {
		return
	}
	for _, m := range t.allMembers() {
		if m.receiver != nil {
			m.call(func(node.Receiver) { m.receiver.ConnectivityChanged() })
		}
	}
}

// dialedPeersLocked returns the peers that have accepted a control connection, and whether they
// have one in the other direction, too. It pairs the two by their process, because a system may
// spell its address otherwise than a configuration.
func (t *Transport) dialedPeersLocked() map[*peer]bool {
	accepted := map[uint64]bool{}
	for c := range t.conns {
		if c.remote.kind == controlConn && !c.isDialed {
			accepted[c.remote.process] = true
		}
	}
	dialed := map[*peer]bool{}
	for c := range t.conns {
		if c.remote.kind == controlConn && c.isDialed {
			dialed[c.peer] = accepted[c.remote.process]
		}
	}
	return dialed
}
