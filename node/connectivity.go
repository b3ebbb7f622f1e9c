package node

import "slices"

// lacksConnection reports whether peer p has reported that it has no connection to other. The bits
// of a report are positions in the configuration, so they count only once p has stored the leader's
// newest configuration.
func (n *Node) lacksConnection(p, other *progress) bool {
	return p.fitness.Disconnected != 0 && p.match >= n.members.newest.index &&
		n.hasBit(p.fitness.Disconnected, other.id)
}

// hasBit reports whether bits contains member id. Bit k stands for Members[k] of the newest
// configuration.
func (n *Node) hasBit(bits uint64, id ID) bool {
	k := slices.IndexFunc(n.members.newest.configuration.Members, func(m Member) bool {
		return m.ID == id
	})
	return k >= 0 && bits&(1<<k) != 0
}

// areConnected reports whether neither peer has reported a missing connection to the other. One
// report is enough to count them as disconnected, because the other peer may not have reported yet.
func (n *Node) areConnected(a, b *progress) bool {
	return !n.lacksConnection(a, b) && !n.lacksConnection(b, a)
}

// reachesAllPeers reports whether a peer is connected to each member that answers this leader.
func (n *Node) reachesAllPeers(p *progress) bool {
	return !slices.ContainsFunc(n.leaderState.peers, func(other *progress) bool {
		return n.isResponsive(other.id) && !n.areConnected(p, other)
	})
}

// disconnectedVoters returns the number of voters that reply to this leader, but are not connected
// to voter p.
func (n *Node) disconnectedVoters(p *progress) (count int) {
	if !n.members.voters.contains(p.id) { // there may be many learners
		return 0
	}
	for _, other := range n.leaderState.peers {
		if !n.areConnected(p, other) && n.members.voters.contains(other.id) &&
			n.isResponsive(other.id) {
			count++
		}
	}
	return count
}
