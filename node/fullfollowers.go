package node

// A leader learns the room on its followers' disks with a delay. So it may append a command that no
// majority can store. No later entry could be committed either: no change of members, no deletion,
// and not the first entry of the next term, without which there are no reads.
//
// So the leader ends its term, and removes its uncommitted entries. That is safe for the entries of
// its own term. No other leader has counted its copies, so the removal equals a crash before they
// were durable. As after a crash, a follower that has got them may still commit them.

// onFollowersFull frees the group of entries that it cannot commit. The leader stays if no
// successor could commit an entry either: it may still serve reads, and elections take room.
func (n *Node) onFollowersFull() {
	switch {
	case n.role != Leader || n.commit == n.last():
	case n.canServeReads():
		n.restartAtCommit()
	case n.members.voters.hasMajority(n.isResponsive):
		n.abstain() // entries of earlier terms must stay, but the followers can elect a shorter log
	}
}

// restartAtCommit removes the uncommitted entries, and transfers the leadership to this member's
// next term. An open election could be won by a follower that has these entries.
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
