package link

import "example.com/raftactor/node"

// Followers exchange no messages, so a broken route between them would show only when they have to
// elect a leader. But their systems keep control connections to each other. Members learn which of
// these connections are missing, and report that to their leaders.

// disconnectedTicks is the time without a connection after which a peer counts as disconnected. It
// is long enough for a redial and a failover to finish.
const disconnectedTicks = 2

// Disconnected implements [hooks.Link].
func (m *member) Disconnected() uint64 { return m.membersAt((*peer).isDisconnected) }

// Listening implements [hooks.Link].
func (m *member) Listening() uint64 {
	return m.membersAt(func(p *peer) bool { return p.isListening })
}

// membersAt returns a bit set of the other members whose peers satisfy matches. Bit k stands for
// Members[k] of the configuration.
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

// isDisconnected reports whether the peer has lacked a control connection for disconnectedTicks.
// The caller holds the transport's mutex.
func (p *peer) isDisconnected() bool { return p.missedTicks >= disconnectedTicks }

// updateConnectivity adds ticks to the time for which each peer has lacked a connection, and
// notifies the members of any change.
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
		// Report that a peer has stopped listening only together with its disconnection, so that
		// members wake only once.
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

// dialedPeersLocked returns the peers to which this system has dialed a control connection, and for
// each of them whether there is also a control connection in the other direction. It pairs the two
// by process id, because a system may spell its own address differently from a configuration.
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
