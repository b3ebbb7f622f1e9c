package node

import "fmt"

// newGroupID returns a random group id, which is even, and never zero.
func (n *Node) newGroupID() GroupID { return GroupID(n.rng.next()&^1 | 2) }

// IsRecent reports whether a release after 0.12 has bootstrapped the group with an empty state, so
// that it has inherited no data from an earlier release. The ids of earlier releases are odd, and
// so are the ids that a restore, a recovery or an import assigns.
func (g GroupID) IsRecent() bool { return g != 0 && g%2 == 0 }

// updateGroup sets the group id when a configuration is committed. Only a configuration that
// contains this member counts: the log of a group that was recovered begins with configurations of
// the old group. The node fails if its state machine is too old for the commands that may follow.
func (n *Node) updateGroup(c Configuration) {
	if c.Version > n.cfg.Version {
		n.fail("checking the version", fmt.Errorf("this program has version %d, and the group "+
			"has reached version %d: upgrade the program", n.cfg.Version, c.Version))
	}
	m, ok := c.Member(n.id)
	if ok && (m.Incarnation == 0 || m.Incarnation == n.incarnation) {
		n.group = c.Group
	}
}

// isOfGroup reports whether the sender is a known peer, or knows the group id. The id is needed
// because an outdated log may list none of the current members.
func (n *Node) isOfGroup(h *Header) bool {
	return n.isKnownPeer(h.From) || h.Group != 0 && h.Group == n.group
}

// acceptGroup reports whether a message comes from this group, or from a member that does not know
// its group id. An unknown sender without the id is ignored, because a reply would reveal the id.
// If this member does not know the id yet, a message with a group id shows that the group already
// exists.
func (n *Node) acceptGroup(m Message) bool {
	group := m.Head().Group
	if n.isSuperseded() {
		if group == n.superseded.group && !isReply(m) {
			n.sendSuperseded(n.replyTo(m), group)
		}
		return false
	}
	if group != 0 && n.group != 0 && group != n.group {
		if n.handleSupersession(m) {
			return false
		}
		n.reportViolation(m, OtherGroup, "the group ids differ: one group was recovered, or the "+
			"groups were bootstrapped separately")
		if !isReply(m) { // so that the sender reports it, too
			h := n.replyTo(m)
			if !n.isKnownPeer(h.To) {
				h.Group = group ^ 2 | 1 // a false id, which keeps the real one secret
			}
			n.send(HeartbeatReply{Header: h})
		}
		return false
	}
	if n.group == 0 {
		n.groupExists = n.groupExists || group != 0
		n.groupHasGrown = n.groupHasGrown || group != 0 && !n.isKnownPeer(m.Head().From)
		return true
	}
	return group != 0 || n.isKnownPeer(m.Head().From)
}
