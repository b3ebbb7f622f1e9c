package node

// A member that lost its storage does not remember its votes and acknowledgements. Therefore its
// new [Incarnation] must not vote or acknowledge in place of the old one. The configuration names
// the incarnations of all voters. For a learner, the leader uses the last one that it heard from,
// until the learner is promoted.

// peerIncarnation returns the incarnation that the group expects of a member, or zero.
func (n *Node) peerIncarnation(id ID) Incarnation {
	if p := n.leaderState.progress(id); p != nil {
		return p.incarnation // another one must not acknowledge in its place
	}
	m, _ := n.members.newest.configuration.Member(id)
	return m.Incarnation
}

// checkIncarnation reports whether a reply comes from the expected incarnation. A leader accepts a
// new incarnation of a learner whose incarnation the configuration does not name.
func (n *Node) checkIncarnation(m Message) bool {
	h := m.Head()
	known := n.peerIncarnation(h.From)
	if known == 0 || known == h.FromIncarnation {
		return true
	}
	if member, ok := n.members.newest.configuration.Member(h.From); ok && member.Incarnation == 0 {
		*n.leaderState.progress(h.From) = *n.newPeer(h.From)
		return true
	}
	n.reportViolation(m, UnknownIncarnation, "incarnation is %x, want %x",
		uint64(h.FromIncarnation), uint64(known))
	return false
}

// peerStart is the newest known start of a peer's storage.
type peerStart struct {
	id          ID
	incarnation Incarnation
	start       Start
	lastContact uint64
	// system is the name of the peer's system, or empty without TLS.
	system string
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

// acceptStart reports whether a message comes from the newest known start of the sender's
// storage. Otherwise the message is late, or the sender uses a copy or an old backup. Such a sender
// learns that from the header of the reply to its [PreVote].
func (n *Node) acceptStart(m Message) bool {
	h := m.Head()
	_, preVote := m.(*PreVote)
	known := n.peerStart(h.FromIncarnation)
	isNew := known == nil || h.FromStart.Number() > known.start.Number()
	switch {
	case isNew && preVote && n.hasLiveLeader():
		return true // a copy of a healthy member also sends pre-votes
	case known == nil:
		if n.isKnownPeer(h.From) {
			if len(n.starts) == 2*membersMax {
				n.starts = n.starts[membersMax:]
			}
			n.starts = append(n.starts, peerStart{
				h.From, h.FromIncarnation, h.FromStart, n.clock, h.FromSystem,
			})
		}
		return true
	case isNew || h.FromStart == known.start:
		known.start, known.lastContact, known.system = h.FromStart, n.clock, h.FromSystem
		return true
	case h.FromStart.Number() == known.start.Number():
		n.reportViolation(m, CopiedStorage, "two processes use copies of the same storage")
	}
	if m, ok := m.(*PreVote); ok {
		send(n, PreVoteReply{Header: n.replyTo(m), Round: m.Round})
	}
	return false
}

// forgetSilentLearner forgets the incarnation of a learner that does not reply, if the
// configuration does not name it: the learner may have a new one.
func (n *Node) forgetSilentLearner(p *progress) {
	if p.incarnation == 0 || n.isActive(p) {
		return
	}
	if m, ok := n.members.newest.configuration.Member(p.id); ok && m.Incarnation == 0 {
		*p = *n.newPeer(p.id)
	}
}

// acceptIncarnation reports whether a message is for this incarnation of the member. A leader's
// message for another incarnation, or for a newer start, shows that this member's votes and
// acknowledgements do not count.
func (n *Node) acceptIncarnation(m Message) bool {
	h := m.Head()
	if h.ToIncarnation == 0 {
		return true
	}
	if h.ToIncarnation == n.incarnation {
		if h.ToStart.Number() < n.start.Number() || h.ToStart == n.start || !n.isKnownPeer(h.From) {
			return true
		}
		n.renewIncarnation(h.From,
			"the storage is a copy or an old backup: another process has started on it since")
		return false
	}
	if !isReply(m) && h.Term >= n.hardState.Term { // earlier leaders may be wrong
		n.reportIncarnationMismatch(h)
	}
	return false
}

// renewIncarnation gives the storage a new incarnation, because it lacks data that the member has
// acknowledged. The member keeps its data. Its votes and acknowledgements do not count until the
// leader has removed it and added it again.
func (n *Node) renewIncarnation(peer ID, reason string) {
	n.incarnation = Incarnation(n.rng.next() | 1)
	n.wrote("the incarnation", n.log.SetIncarnation(n.incarnation))
	n.becomeFollower(n.hardState.Term, None)
	emit(n, StorageOutdated{Peer: peer, Reason: reason})
}

// reportIncarnationMismatch reports that the sender expects another incarnation, once per term.
func (n *Node) reportIncarnationMismatch(sender *Header) {
	if sender.Term != n.mismatchTerm {
		n.mismatchTerm = sender.Term
		emit(n, IncarnationMismatch{By: sender.From})
	}
}
