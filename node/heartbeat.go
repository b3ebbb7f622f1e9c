package node

// broadcastHeartbeat starts a heartbeat round.
func (n *Node) broadcastHeartbeat() {
	n.leaderState.round++
	if n.canServeReads() {
		n.reads.startRound(n.leaderState.round, n.commit)
	}
	for _, p := range n.leaderState.peers {
		n.forgetSilentLearner(p)
		commit := min(n.commit, p.match)
		p.commitSent = max(p.commitSent, commit)
		send(n, Heartbeat{
			Header: n.header(p.id, p.incarnation), Round: n.leaderState.round,
			Commit: commit, Match: p.match, Pause: uint64(n.leaderState.pause),
			Version: n.reachedVersion,
		})
	}
	n.confirmReads()
}

// nextPause returns the pause after the next heartbeat. The leader only pauses if all members have
// everything, and have replied. It does not wait for a voter that is down: that asks for votes when
// it returns, which ends the pause.
func (n *Node) nextPause() int {
	l := n.leaderState
	isIdle := n.cfg.IdleHeartbeatTicks > n.cfg.HeartbeatTicks && n.commit == n.last() &&
		!n.isBeingFounded() && n.transfer.target == None &&
		n.clock-l.activeAt >= uint64(2*n.cfg.ElectionTicks)
	for _, p := range l.peers {
		p.isDown = !n.isActive(p)
		hasAll := !p.isDown && p.match == n.last() && p.commitAcked == n.commit
		willAsk := p.isDown && n.members.voters.contains(p.id)
		isIdle = isIdle && p.removedAt == 0 && (hasAll || willAsk)
	}
	if !isIdle {
		return 0
	}
	return n.cfg.IdleHeartbeatTicks
}

// endPause returns to normal heartbeats, because the leader has something to do.
func (n *Node) endPause() {
	l := n.leaderState
	if l.activeAt = n.clock; l.pause == 0 {
		return
	}
	n.setPause(0)
	l.sinceHeartbeat = n.cfg.HeartbeatTicks // the next tick sends one
}

// isPeerDown reports whether this member leads, and knows that a peer is down.
func (n *Node) isPeerDown(id ID) bool {
	if n.role != Leader {
		return false
	}
	p := n.leaderState.progress(id)
	return p != nil && p.isDown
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

// onPeerSilent ends a pause. A follower continues as if it had missed heartbeats during the
// silence. It requests a read index, for which a live leader sends a heartbeat, and leaves it a
// heartbeat interval for that.
func (n *Node) onPeerSilent(e *PeerSilent) {
	missed := min(e.Ticks, n.cfg.ElectionTicks-n.cfg.HeartbeatTicks)
	switch {
	case n.isPeerDown(e.Peer):
	case n.role == Leader:
		n.endPause()
	case n.leader != None && e.Peer == n.leader && n.election.elapsed < missed:
		n.election.elapsed = missed
		send(n, ReadIndexRequest{Header: n.header(n.leader, 0)}) // no read waits for batch 0
	}
}

// TicksUntilDue returns the number of ticks after which the node has something to do, unless there
// is another event. The caller may collect these ticks, and pass them one by one before that event.
func (n *Node) TicksUntilDue() int {
	due := 1
	switch {
	case n.disk.pending.count > 0 || n.transfer.target != None:
	case n.role == Leader:
		due = max(n.cfg.HeartbeatTicks, n.leaderState.pause) - n.leaderState.sinceHeartbeat
	case n.role == Follower && n.leader != None && n.reads.queue.count == 0:
		due = n.election.timeout - n.election.elapsed
	}
	return max(due, 1)
}

// handleHeartbeatReply records that the follower is alive. It also repairs lost messages: it
// continues a probe, and checks whether entries in flight have arrived.
func (n *Node) handleHeartbeatReply(p *progress, m *HeartbeatReply) {
	p.round, p.version, p.awaitsVersion = max(p.round, m.Round), m.Version, !m.RequiresVersion
	n.updateReachedVersion()
	n.confirmReads()
	p.paused = false
	n.replicateTo(p)
	// Reads cause many rounds, but one check per tick is enough.
	if p.state == replicating && p.match+1 < p.next && p.nextCheck <= n.clock {
		p.nextCheck = n.clock + 1
		n.sendEmptyAppend(p)
	}
}
