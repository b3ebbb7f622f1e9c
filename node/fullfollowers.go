package node

// A leader learns of its followers' free disk space with a delay, so it may append a command that
// no majority can store. No later entry could be committed either: no membership change, no
// deletion, and not even the first entry of the next term, which reads need.
//
// The leader therefore ends its term, and removes its uncommitted entries. That is safe for the
// entries of its own term. No other leader has counted this member's copies, so the removal is
// equivalent to a crash before they became durable. As after a crash, a follower that has received
// the entries may still commit them.

// onFollowersFull handles a [FollowersFull]: it discards the entries that the group cannot commit,
// or steps down so that a new leader overwrites them. The leader keeps leading if no successor
// could commit an entry either: it may still serve reads, and elections use disk space.
func (n *Node) onFollowersFull() {
	switch {
	case n.role != Leader || n.commit == n.last():
	case n.canServeReads():
		n.restartAtCommit()
	case n.members.voters.hasMajority(n.isResponsive):
		n.abstain() // it must keep entries of earlier terms, but a new leader may lack them
	}
}

// restartAtCommit removes the uncommitted entries, and campaigns for the next term as if the
// leadership were transferred to this member. An ordinary election could be won by a follower that
// stores the removed entries.
func (n *Node) restartAtCommit() {
	wouldVote := func(id ID) bool {
		return id == n.id || n.isResponsive(id) && n.leaderState.progress(id).match <= n.commit
	}
	couldAppend := func(id ID) bool {
		return id == n.id || n.isResponsive(id) && n.leaderState.progress(id).match >= n.commit
	}
	if !n.members.voters.hasMajority(wouldVote) || !n.members.voters.hasMajority(couldAppend) {
		return
	}
	transfer := uint64(1)
	if n.leaderState.isPlaced {
		transfer |= transferPlaces
	}
	n.resign()
	n.truncate(n.commit + 1)
	if n.mayCampaign() {
		n.campaign(transfer)
	}
}
