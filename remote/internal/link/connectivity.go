package link

import "example.com/raftactor/node"

// Followers exchange no messages, so a broken route between them would show only when they have to
// elect a leader. But their systems keep control connections to each other. Members learn which of
// these are missing, and report that to their leaders.

// disconnectedTicks is the time without a connection after which a peer is disconnected. A new dial
// and a failover are over by then.
const disconnectedTicks = 2

// A connectivityReceiver is a [node.Receiver] that learns when to call Disconnected again.
type connectivityReceiver interface{ ConnectivityChanged() }

// Disconnected returns [node.Fitness].Disconnected for the last configuration.
func (m *member) Disconnected() (bits uint64) {
	m.mu.RLock()
	members := m.configured.Members
	m.mu.RUnlock()
	m.t.mu.RLock()
	defer m.t.mu.RUnlock()
	for k, other := range members {
		p := m.t.peers[other.Address]
		if other.ID != m.id && p != nil && p.isDisconnected() {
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
	connected, hasChanged := t.connectedPeersLocked(), false
	for _, p := range t.peers {
		wasDisconnected := p.isDisconnected()
		p.missedTicks = min(p.missedTicks+ticks, disconnectedTicks)
		if connected[p] || p.uses == 0 {
			p.missedTicks = 0
		}
		hasChanged = hasChanged || p.isDisconnected() != wasDisconnected
	}
	t.mu.Unlock()
	if !hasChanged {
		return
	}
	for _, m := range t.allMembers() {
		if receiver, ok := m.inbox.(connectivityReceiver); ok {
			m.call(func(node.Receiver) { receiver.ConnectivityChanged() })
		}
	}
}

// connectedPeersLocked returns the peers with a control connection in each direction. It pairs the
// two by their process, because a system may spell its address otherwise than a configuration.
func (t *Transport) connectedPeersLocked() map[*peer]bool {
	accepted := map[uint64]bool{}
	for c := range t.conns {
		if c.remote.kind == controlConn && !c.isDialed {
			accepted[c.remote.process] = true
		}
	}
	connected := map[*peer]bool{}
	for c := range t.conns {
		if c.remote.kind == controlConn && c.isDialed && accepted[c.remote.process] {
			connected[c.peer] = true
		}
	}
	return connected
}
