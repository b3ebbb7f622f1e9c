package link

import "example.com/raftactor/node"

// A deployment that forgets the directory passes a rolling restart: each member returns empty, gets
// the state from the others, and keeps it in memory. Such a member cannot know that it had a disk.
// So members announce their disks to each other, remember them while they run, and tell a member
// that returns with the same ID and address that it had one.

// A diskNotice is what a member knows about its own storage, and about that of the receiver.
type diskNotice struct {
	group string
	// hasDisk is about the sender, and hadDisk about the receiver's address.
	hasDisk, hadDisk bool
	wantsReply       bool
}

func (c *coder) diskNotice(n *diskNotice) {
	c.string(&n.group)
	c.bool(&n.hasDisk)
	c.bool(&n.hadDisk)
	c.bool(&n.wantsReply)
}

// announceDisks sends the notices of all members to a peer that has just accepted a connection.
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

// sendDiskNotice does nothing without a connection, because the next one begins with all notices.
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

// receiveDiskNotice ignores the notices from addresses that the member does not know: those of a
// namesake, or of a member that is not added yet. Adding it makes both sides send theirs.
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

// recordDisk remembers a disk at an address of the configuration, and reports whether it is one.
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
