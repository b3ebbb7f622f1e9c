package node

// A group has two versions. The leader sends the one that all members have reached with its
// heartbeats. It falls when a release is rolled back. The one in the configuration rises only when
// a command needs it, and never falls.

// lowestVersion returns the lowest version of the voters and the running learners. A member that
// has not replied to this leader has the version that the last leader knew of. isKnown is false
// while such a member may still reply.
func (n *Node) lowestVersion() (version uint32, isKnown bool) {
	version, isKnown = n.cfg.Version, true
	for _, m := range n.members.newest.configuration.Members {
		switch p := n.leaderState.progress(m.ID); {
		case p == nil || m.Suffrage != Voter && !n.isActive(p):
		case p.round > 0:
			version = min(version, p.version)
		default:
			version, isKnown = min(version, n.reachedVersion), isKnown && !n.isActive(p)
		}
	}
	return version, isKnown
}

// updateReachedVersion has the next tick announce a change of the lowest version.
func (n *Node) updateReachedVersion() {
	if version, _ := n.lowestVersion(); version != n.reachedVersion {
		n.reachedVersion = version
		n.endPause()
		n.leaderState.sinceHeartbeat = n.cfg.HeartbeatTicks
	}
}

// requireVersion handles a [RequireVersion].
func (n *Node) requireVersion(version uint32) {
	c := n.members.newest.configuration
	if version <= c.Version || n.isBeingFounded() || n.checkChange() != nil {
		return
	}
	if lowest, isKnown := n.lowestVersion(); isKnown && version <= lowest {
		c.Version = version
		n.appendConfiguration(c)
	}
}

// isVersionAwaited reports whether a member holds its commands back until the configuration has its
// version, as older releases do. Such a command never reaches the leader.
func (n *Node) isVersionAwaited() bool {
	for _, p := range n.leaderState.peers {
		if p.awaitsVersion && p.version > n.members.newest.configuration.Version {
			return true
		}
	}
	return false
}

// ReachedVersion returns the version that all voters have reached, as far as this member knows. It
// is at least that of the configuration.
func (n *Node) ReachedVersion() uint32 {
	return max(n.reachedVersion, n.members.newest.configuration.Version)
}
