package node

import "slices"

// misses reports whether a peer has reported that it has no connection to another. The bits of a
// report mean nothing until the peer has the same configuration as this leader.
func (n *Node) misses(p, other *progress) bool {
	return p.fitness.Disconnected != 0 && p.match >= n.members.newest.index &&
		n.hasBit(p.fitness.Disconnected, other.id)
}

// hasBit reports whether the bit of a member of the newest configuration is set.
func (n *Node) hasBit(bits uint64, id ID) bool {
	k := slices.IndexFunc(n.members.newest.configuration.Members, func(m Member) bool {
		return m.ID == id
	})
	return k >= 0 && bits&(1<<k) != 0
}

// hasAllConnections reports whether a peer has all connections of this leader.
func (n *Node) hasAllConnections(p *progress) bool {
	return p.fitness.Disconnected&^n.reportedFitness.Disconnected == 0
}

// isConnectedEnough reports whether a peer would keep the leadership, and not return it for lack of
// connections. Unfit followers do not count, because a slow disk is only stalled now and then.
func (n *Node) isConnectedEnough(p *progress) bool {
	return n.hasAllConnections(p) || n.members.voters.hasMajority(func(id ID) bool {
		other := n.leaderState.progress(id)
		return id == n.id || n.isResponsive(id) && other.fitness.Condition <= ConditionFit &&
			n.areConnected(p, other)
	})
}

// isBetterConnected reports whether a peer has all connections of this leader, and more. So two
// members cannot each find the other one better, and the group never trades a slow follower for
// followers whose disks are unknown, and may be full.
func (n *Node) isBetterConnected(p *progress) bool {
	return p.fitness.Disconnected != n.reportedFitness.Disconnected && n.hasAllConnections(p) &&
		p.match >= n.members.newest.index
}

// hasStoringMajority reports whether a majority answers this leader, not counting the followers
// whose disks are full or hang.
func (n *Node) hasStoringMajority() bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		return id == n.id || n.isResponsive(id) && !n.leaderState.progress(id).fitness.DiskStalled
	})
}

// mayHaveStoringMajority is hasStoringMajority for a peer as the leader. A voter from which only
// this leader has long been cut off may well store commands.
func (n *Node) mayHaveStoringMajority(p *progress) bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		switch other := n.leaderState.progress(id); {
		case id == n.id || other == p:
			return true
		case n.isResponsive(id):
			return !other.fitness.DiskStalled && n.areConnected(p, other)
		default:
			return n.isLost(id) && n.hasBit(n.reportedFitness.Disconnected, id) &&
				!n.misses(p, other)
		}
	})
}

// areConnected reports whether neither of two peers misses the other. The report of one is enough,
// because members of older releases send none.
func (n *Node) areConnected(a, b *progress) bool { return !n.misses(a, b) && !n.misses(b, a) }

// reachesAllPeers reports whether a peer is connected to each member that answers this leader.
func (n *Node) reachesAllPeers(p *progress) bool {
	return !slices.ContainsFunc(n.leaderState.peers, func(other *progress) bool {
		return n.isResponsive(other.id) && !n.areConnected(p, other)
	})
}

// disconnectedVoters returns the number of voters that answer this leader, and are not connected
// to another voter.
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
