package node

// A peerStart records the most recent opening of a peer's storage that this member knows of (see
// [Start]).
type peerStart struct {
	id          ID
	incarnation Incarnation
	start       Start
	lastContact uint64
	// system is the name of the peer's system, or empty without TLS.
	system string
	// oldLeads counts the election timeouts in which an older start of this storage has sent
	// messages as the leader. A live leader or a message from the newest start resets the count.
	// oldLeadAt is the time of the last increment.
	oldLeads  int
	oldLeadAt uint64
}

// oldLeadsMax is the number of election timeouts after which a leader's messages with an outdated
// start cannot be merely delayed: the sender must run on an old copy of its storage.
const oldLeadsMax = 8

// leadsOnOldCopy records a message from a leader whose start is older than the newest known start.
// It reports whether these messages have continued for so long that the sender must be running on
// an old copy of the storage.
func (n *Node) leadsOnOldCopy(known *peerStart) bool {
	if n.hasLiveLeader() {
		known.oldLeads = 0
	} else if n.clock-known.oldLeadAt >= uint64(n.cfg.ElectionTicks) {
		known.oldLeads, known.oldLeadAt = known.oldLeads+1, n.clock
	}
	return known.oldLeads >= oldLeadsMax
}

// systemOf returns the system of an incarnation, or "" if it is not known.
func (n *Node) systemOf(i Incarnation) string {
	if i == n.incarnation {
		return n.cfg.System
	}
	if known := n.peerStart(i); known != nil {
		return known.system
	}
	return ""
}

// peerStart returns the newest known start of an incarnation, or nil.
func (n *Node) peerStart(of Incarnation) *peerStart {
	for i := range n.starts {
		if n.starts[i].incarnation == of {
			return &n.starts[i]
		}
	}
	return nil
}

// acceptStart reports whether a message comes from the newest known start of the sender's storage.
// Otherwise the message is late, or the sender uses a copy or an old backup. A sender with an
// outdated start learns of the newer start from the header of a heartbeat, or of the reply to its
// [PreVote].
func (n *Node) acceptStart(m Message) bool {
	h := m.Head()
	_, preVote := m.(*PreVote)
	known := n.peerStart(h.FromIncarnation)
	isNew := known == nil || h.FromStart.Number() > known.start.Number()
	switch {
	case isNew && preVote && n.hasLiveLeader():
		return true // not recorded: the sender may be a copy of a healthy member
	case known == nil:
		if n.isKnownPeer(h.From) {
			if len(n.starts) == 2*membersMax {
				n.starts = n.starts[membersMax:]
			}
			n.starts = append(n.starts, peerStart{
				id: h.From, incarnation: h.FromIncarnation, start: h.FromStart,
				lastContact: n.clock, system: h.FromSystem,
			})
			n.rememberStart(h.FromStart)
		}
		return true
	case isNew || h.FromStart == known.start:
		known.start, known.lastContact, known.oldLeads = h.FromStart, n.clock, 0
		if h.From == known.id { // the transport vouches only for the sender's own system
			known.system = h.FromSystem
		}
		if isNew {
			n.rememberStart(h.FromStart)
		}
		return true
	case h.FromStart.Number() == known.start.Number():
		n.reportViolation(m, CopiedStorage, "two processes use copies of the same storage")
	case isFromLeader(m) && n.leadsOnOldCopy(known):
		n.reportViolation(m, CopiedStorage, "its storage has had later starts than this one")
	}
	switch m := m.(type) {
	case *PreVote:
		n.send(PreVoteReply{Header: n.replyTo(m), Round: m.Round})
	case *HeartbeatReply:
		if m.Round != 0 && n.peerIncarnation(h.From) == 0 { // heartbeats to this peer lack ToStart
			n.sendHeader(n.replyTo(m))
		}
	}
	return false
}

// isRestart reports whether the storage had an earlier start, after which it may have been copied.
func (s Start) isRestart() bool { return s.Number() > 1 }

// rememberStart durably records that a peer has opened its storage again. It also makes this member
// announce its own start again, which the peer may have missed while it was down.
func (n *Node) rememberStart(s Start) {
	if s.isRestart() {
		n.isStartAnnounced = false
		n.saveMemo()
	}
}

// announceStart sends this voter's start to the other followers, once the leader has accepted it.
// Followers otherwise exchange no messages, but they need the start to recognize an old copy of
// this storage when the leader is gone.
func (n *Node) announceStart(leader *Header) {
	if n.isStartAnnounced || leader.ToStart != n.start || !n.start.isRestart() {
		return
	}
	n.isStartAnnounced = true
	c := n.members.newest.configuration
	if own, _ := c.Member(n.id); own.Suffrage != Voter || own.Incarnation != n.incarnation {
		return
	}
	for _, m := range c.Members {
		if m.ID != n.id && m.ID != leader.From && m.Incarnation != 0 {
			n.sendHeader(n.header(m.ID, m.Incarnation))
		}
	}
}

// sendHeader sends a message whose only content is the starts and the group id in its header. It is
// a reply without a term, so the receiver neither counts nor answers it.
func (n *Node) sendHeader(h Header) {
	h.Term = 0
	n.send(HeartbeatReply{Header: h})
}
