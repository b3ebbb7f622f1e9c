package node

// A transport that reports lost connections and silent peers shows that a process is alive, once
// for all groups. While it reports nothing, a leader pauses: it sends few heartbeats, busy or not,
// and all members wait long for each other. So a group costs nothing between its requests, and a
// shortage of CPU causes no election. Any report ends the pause, and the usual timeouts apply.

// nextPause returns the pause after the next heartbeat. The leader only pauses if all members have
// replied since the last pause has ended, and follow its log. It does not wait for a voter that is
// down: that asks for votes when it returns, which ends the pause. But two such voters may be
// founders that return without their disks. They ask only each other, and would found a second
// group unless they hear a heartbeat first.
func (n *Node) nextPause() int {
	l, votersDown := n.leaderState, 0
	mayPause := n.cfg.IdleHeartbeatTicks > n.cfg.HeartbeatTicks && n.canServeReads() &&
		!n.isBeingFounded() && n.transfer.target == None && n.members.newest.index <= n.commit &&
		!n.needsCurrentFitness()
	for _, p := range l.peers {
		p.isDown = !n.isActive(p)
		follows := !p.isDown && p.state == replicating && p.round > l.doubtedRound
		willAsk := p.isDown && n.members.voters.contains(p.id)
		if willAsk {
			votersDown++
		}
		mayPause = mayPause && p.removedAt == 0 && (follows || willAsk)
	}
	if !mayPause || votersDown > 1 || n.mayMissEmptyFounder() {
		return 0
	}
	return n.cfg.IdleHeartbeatTicks
}

// mayMissEmptyFounder reports whether this member leads, and a peer that is down could start as an
// empty founder without asking it for a vote. Such a peer asks only at the addresses of the
// founders. A leader that has joined does not know which peers are founders.
func (n *Node) mayMissEmptyFounder() bool {
	for k, m := range n.members.newest.configuration.Members {
		if n.listening&(1<<k) != 0 && n.isPeerDown(m.ID) {
			// The peer may have the first list of founders, or the present one.
			return !n.isListedIn(n.log.Founders()) || !n.isListedIn(n.cfg.Bootstrap)
		}
	}
	return false
}

// isListedIn reports whether the founders include this member, at its present address.
func (n *Node) isListedIn(founders Configuration) bool {
	own, _ := n.members.newest.configuration.Member(n.id)
	listed, ok := founders.Member(n.id)
	return ok && listed.Address == own.Address
}

// onPeersListening handles a [PeersListening].
func (n *Node) onPeersListening(e *PeersListening) {
	if n.listening = e.Members; n.mayMissEmptyFounder() {
		n.endPause()
	}
}

// announcedPause returns the pause for which the followers wait. It has room for a late heartbeat.
func (n *Node) announcedPause() uint64 { return uint64(n.leaderState.pause * 3 / 2) }

// endPause returns to the usual heartbeats, until all members have replied.
func (n *Node) endPause() {
	l := n.leaderState
	if l.doubtedRound = l.round; l.pause == 0 {
		return
	}
	n.setPause(0)
	l.sinceHeartbeat = n.cfg.HeartbeatTicks // the next tick sends one
}

// setPause sets the pause after the next heartbeat. After a long one, the members have an election
// timeout to reply.
func (n *Node) setPause(pause int) {
	for _, p := range n.leaderState.peers {
		if pause < n.leaderState.pause && n.isActive(p) {
			p.lastContact = n.clock
		}
	}
	n.leaderState.pause = pause
}

// resign makes the leader step down.
func (n *Node) resign() {
	n.revokePause()
	n.stepDown()
}

// revokePause keeps the followers of a leader that is about to step down from waiting for the end
// of its pause. There may be no next leader, or one that does not reach all of them.
func (n *Node) revokePause() {
	if n.role == Leader && n.leaderState.isPauseAnnounced {
		n.setPause(0)
		n.broadcastHeartbeat()
	}
}

// awaitsReply reports whether a peer that is not down has yet to confirm an entry or a heartbeat.
func (n *Node) awaitsReply(p *progress) bool {
	return !p.isDown && (p.match < n.last() || p.round < p.roundSent)
}

// isPeerDown reports whether this member leads, and knows that a peer is down.
func (n *Node) isPeerDown(id ID) bool {
	if n.role != Leader {
		return false
	}
	p := n.leaderState.progress(id)
	return p != nil && p.isDown
}

// onPeerSilent ends a pause. A follower continues as if it had missed heartbeats during the
// silence, and leaves a live leader at least a heartbeat interval.
func (n *Node) onPeerSilent(e *PeerSilent) {
	switch {
	case n.isPeerDown(e.Peer):
	case n.role == Leader:
		n.endPause()
	case n.leader != None && e.Peer == n.leader:
		n.doubtLeader(min(e.Ticks, n.cfg.ElectionTicks-n.cfg.HeartbeatTicks))
	}
}

// doubtLeader lets at least so many ticks of a follower's election timeout have passed. It requests
// a read index, for which a live leader sends a heartbeat.
func (n *Node) doubtLeader(elapsed int) {
	if n.election.elapsed < elapsed {
		n.election.elapsed = elapsed
		send(n, ReadIndexRequest{Header: n.header(n.leader, 0)}) // no read waits for batch 0
	}
}

// onCampaign ends a pause because a member asks for votes. It has missed the pause, or it is the
// leader that has announced it.
func (n *Node) onCampaign(m *PreVote) {
	switch {
	case n.role == Leader && n.leaderState.progress(m.From) != nil:
		n.endPause()
	case m.From == n.leader && m.CampaignTerm > n.hardState.Term:
		n.election.elapsed = max(n.election.elapsed, 0)
	}
}
