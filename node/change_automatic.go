package node

// completeConfiguration records the system of each member that the leader has heard from. So a
// later leader knows them while members are down. It also records the missing incarnations of
// voters, which a migrated group may have, and a version for which older releases wait.
func (n *Node) completeConfiguration() {
	if n.isBeingFounded() || n.checkChange() != nil {
		return
	}
	c := n.members.newest.configuration
	for _, m := range c.Members {
		if m.Suffrage == Voter && m.Incarnation == 0 {
			m.Incarnation = n.upToDateIncarnation(m.ID)
			c = c.with(m)
		}
		// The transport admits a member under a new name only with proof of its storage.
		system := n.systemOf(n.peerIncarnation(m.ID))
		if system != "" && system != m.System &&
			(m.System == "" || m.ID == n.id || n.isResponsive(m.ID)) {
			m.System = system
			c = c.with(m)
		}
	}
	if version, isKnown := n.lowestVersion(); isKnown && n.isVersionAwaited() {
		c.Version = max(c.Version, version)
	}
	if !c.Equal(n.members.newest.configuration) {
		n.appendConfiguration(c)
	}
}

// upToDateIncarnation returns the incarnation of a member that could be promoted, or zero. The
// leader counts this incarnation already, so recording it only excludes others.
func (n *Node) upToDateIncarnation(id ID) Incarnation {
	if id == n.id {
		return n.incarnation
	}
	if p := n.leaderState.progress(id); n.isResponsive(id) && p.match >= n.leaderState.ends[0] {
		return p.incarnation
	}
	return 0
}
