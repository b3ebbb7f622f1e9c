package node

// A member that lost its storage does not remember its votes and acknowledgements. Therefore its
// new [Incarnation] must not vote or acknowledge in place of the old one. The configuration names
// the incarnations of all voters. For a learner, the leader uses the last incarnation that it heard
// from, until the learner is promoted.

// peerIncarnation returns the incarnation that the group expects of a member, or zero.
func (n *Node) peerIncarnation(id ID) Incarnation {
	if p := n.leaderState.progress(id); p != nil {
		return p.incarnation // a different incarnation must not acknowledge in its place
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

// forgetSilentLearner forgets the incarnation of a learner that does not reply, if the
// configuration does not name it: the learner may have a new one. The leader keeps the learner's
// snapshot transfer and the entries after the snapshot, because the silence may be a temporary
// outage. That is safe, because a new incarnation would reject both.
func (n *Node) forgetSilentLearner(p *progress) {
	if p.incarnation == 0 || n.isActive(p) {
		return
	}
	if m, ok := n.members.newest.configuration.Member(p.id); ok && m.Incarnation == 0 {
		old := *p
		*p = *n.newPeer(p.id)
		p.snapshot, p.progressAt, p.hasProgressed = old.snapshot, old.progressAt, old.hasProgressed
		if old.state == snapshotting {
			p.enter(snapshotting, old.next)
		}
	}
}

// acceptIncarnation reports whether a message is for this incarnation of the member. If a leader
// addresses a different incarnation, or a later start of this storage, the message shows that this
// member's votes and acknowledgements do not count.
func (n *Node) acceptIncarnation(m Message) bool {
	h := m.Head()
	if h.ToIncarnation == 0 {
		return true
	}
	if h.ToIncarnation == n.incarnation {
		if h.ToStart.Number() < n.start.Number() || h.ToStart == n.start || !n.isOfGroup(h) {
			return true
		}
		n.renewIncarnation(h.From,
			"the storage is a copy or an old backup: another process has started on it since")
		return false
	}
	if !isReply(m) && h.Term >= n.hardState.Term { // a leader of an older term may be out of date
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
	n.emit(StorageOutdated{Peer: peer, Reason: reason})
}

// reportIncarnationMismatch reports that the sender expects a different incarnation, once per term.
func (n *Node) reportIncarnationMismatch(sender *Header) {
	if sender.Term != n.mismatchTerm {
		n.mismatchTerm = sender.Term
		n.emit(IncarnationMismatch{By: sender.From})
	}
}
