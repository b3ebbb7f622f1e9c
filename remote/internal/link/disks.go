package link

import "example.com/raftactor/node"

// A deployment that forgets to configure the data directory survives a rolling restart unnoticed:
// each member returns empty, gets the state from the others, and keeps it only in memory. The
// member cannot know that it used to have a disk. Members therefore announce their disks to each
// other, and remember the announcements while they run. When a member returns with the same ID and
// address, the others tell it that it had a disk.

// A diskNotice contains what a member knows about its own storage and about the receiver's storage.
type diskNotice struct {
	group string
	// hasDisk is true if the sender has a disk. hadDisk is true if the member at the receiver's
	// address has announced a disk before.
	hasDisk, hadDisk bool
	wantsReply       bool
}

func (c *coder) diskNotice(n *diskNotice) {
	c.string(&n.group)
	c.bool(&n.hasDisk)
	c.bool(&n.hadDisk)
	c.bool(&n.wantsReply)
}

// announceDisks sends the diskNotice of each local member that knows the peer. It is called when
// the peer has accepted a control connection.
func (p *peer) announceDisks() {
	p.eachMember(func(m *member, _ node.ID) { m.sendDiskNotice(p, true) })
}

// announceDisk sends a notice to the addresses that are new in the member's configuration.
func (m *member) announceDisk(before, now node.Configuration) {
	for _, other := range now.Members {
		old, _ := before.Member(other.ID)
		if other.Address != old.Address && other.Address != "" && other.Address != m.t.cfg.Address {
			m.sendDiskNotice(m.t.peer(other.Address), true)
		}
	}
}

// sendDiskNotice sends the member's diskNotice to a peer. It does nothing without a control
// connection, because announceDisks sends all notices when the next one opens.
func (m *member) sendDiskNotice(p *peer, wantsReply bool) {
	receiver := m.receiver
	if receiver == nil || !p.outbound[controlConn].isConnected() {
		return
	}
	n := &diskNotice{group: m.group, hasDisk: receiver.HasDisk(), wantsReply: wantsReply}
	m.mu.RLock()
	id := m.configuredAt(p.address)
	n.hadDisk = id != node.None && m.disks[p.address] == id
	m.mu.RUnlock()
	if n.hasDisk || n.hadDisk || n.wantsReply {
		p.outbound[controlConn].send(item{disk: n, bytes: itemBytes}, false)
	}
}

// receiveDiskNotice ignores notices from addresses that are not in the member's configuration. They
// come from a different group with the same name, or from a member that has not been added yet.
// When that member is added, both sides send their notices again.
func (c *conn) receiveDiskNotice(n *diskNotice) {
	for _, m := range c.t.membersOf(n.group) {
		receiver := m.receiver
		if receiver == nil || !m.recordDisk(c.remote.address, n.hasDisk) {
			continue
		}
		if n.hadDisk && !receiver.HasDisk() {
			m.call(func(node.Receiver) { receiver.HadDisk() })
		}
		if n.wantsReply {
			m.sendDiskNotice(c.peer, false)
		}
	}
}

// recordDisk records whether the member at an address has a disk. It reports whether the address is
// in the configuration.
func (m *member) recordDisk(address string, hasDisk bool) (isMember bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := m.configuredAt(address)
	if id == node.None {
		return false
	}
	if hasDisk && len(m.disks) < movedMax {
		if m.disks == nil {
			m.disks = map[string]node.ID{}
		}
		m.disks[address] = id
	}
	return true
}

// configuredAt returns the member at an address of the configuration, or none. The caller holds mu.
func (m *member) configuredAt(address string) node.ID {
	for _, other := range m.configured.Members {
		if other.Address == address {
			return other.ID
		}
	}
	return node.None
}
