package node

// Jump makes the log of a recovered member continue after a higher index, so that the new group
// does not use the indices of the old group's lost entries again. The node ignores the event unless
// [Node.MayJump] reports true, and To is beyond the log.
//
// The member then does not campaign, so its log stays as it is. Once it has applied the whole log,
// each [TakeSnapshot] has the index To, and the driver should ask for one with [RequestSnapshot].
// [SnapshotSaved] installs that snapshot like one from a leader, and ends the jump. After
// [SnapshotFailed], the driver tries again or gives up. A crash leaves the log as it was before the
// jump, or as it is afterwards.
type Jump struct {
	// To is the index of the snapshot. Zero gives the jump up.
	To Index
}

// MayJump reports whether the log ends with the entry of [Recover]. The member is then alone in its
// group, all its entries are committed, and no other member can have a later entry of that group.
func (n *Node) MayJump() bool {
	history, last := n.members.history, n.last()
	if len(history) < 2 || n.members.newest.index != last || n.commit != last {
		return false
	}
	// A founding also assigns a group id, but never in the first entry of a term.
	before, _ := n.term(last - 1)
	c := n.members.newest.configuration
	return len(c.Members) == 1 && c.IsVoter(n.id) && before < n.lastTerm() &&
		c.Group != history[len(history)-2].configuration.Group
}

func (n *Node) jump(to Index) {
	if to == 0 || to > n.last() && n.MayJump() {
		n.snapshots.jumpTo = to
	}
}
