package node

// When a leader stops, its followers elect another leader at once, instead of after an election
// timeout. Members that start do the same. They may all send pre-votes at the same time. To avoid a
// split vote, they agree on one candidate: the one with the most up-to-date log, and among equals
// the one with the lowest number, which has its rank and then random bits. It campaigns when all
// others have granted it their pre-votes. If one of them does not reply within a heartbeat
// interval, a majority is enough. The order of the candidates still holds then, because on a slow
// route they have not even heard of each other.

// roundMin is the least number of a member. Older releases draw from the whole range, so
// their members succeed a leader first: they may not be able to read the snapshots of this one.
const roundMin = 0xFFFF << 48

// drawRound returns the number of a pre-vote.
func (n *Node) drawRound() uint64 {
	const randomBits = 48 - rankBits
	return roundMin | n.reportedFitness.rank()<<randomBits | n.rng.next()>>(64-randomBits)
}

// onPeerStopped starts the succession if the peer was the leader.
func (n *Node) onPeerStopped(peer ID) {
	if n.role == Leader && !n.isPeerDown(peer) {
		n.endPause() // so that the peer soon hears from its leader when it starts again
	}
	if n.leader != peer || peer == n.id {
		return
	}
	n.stepDown()
	n.election.stoppedLeader = peer
	if n.mayCampaign() {
		n.startPreVote(true)
	}
}

// yieldTo reports whether the sender succeeds the leader rather than this member.
func (n *Node) yieldTo(m *PreVote) bool {
	precedes := !n.isUpToDate(m.LastTerm, m.LastIndex)
	if m.LastIndex == n.last() && m.LastTerm == n.lastTerm() {
		precedes = n.election.round < m.Round
	}
	if precedes {
		n.sendPreVote(m.From) // it may have rejected an earlier one, when it still had a leader
		return false
	}
	n.stepDown()
	return true
}
