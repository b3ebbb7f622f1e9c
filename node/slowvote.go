package node

// On slow disks, an election takes longer than the election timeout: the candidate writes its vote,
// and then the voters write theirs. The members that have written first would begin the next
// election before this one can end. A member therefore rejects pre-votes while its own disk
// suggests that votes are still being written. It must not grant them later instead: the grants
// would arrive together with the votes, and depose the winner.

// voteWaitMax limits the wait for the disks of others, in election timeouts: after a stalled write,
// and in a transfer to a slow voter.
const voteWaitMax = 10

// awaitsVotes reports whether the election of this term may still be decided by a slow write.
func (n *Node) awaitsVotes() bool {
	isWritingVote := n.hardState.Vote != None && n.disk.hardSeq > n.disk.synced
	return n.termLeader == None && (isWritingVote || n.clock < n.election.votesDue)
}

// extendElection runs on each tick while the term or the vote is not durable. The other voters
// probably need just as long for their writes, so it holds the election timer. Once the disk counts
// as stalled, the timer runs again, so that the member campaigns soon if only its own disk was
// hanging. extendElection reports whether it has held the timer.
func (n *Node) extendElection(ticks int) bool {
	if !n.isDiskStalled() {
		n.election.elapsed -= ticks
		return true
	}
	waited := n.clock - n.disk.pending.at(0).since
	n.election.votesDue = n.clock + min(waited, voteWaitMax*uint64(n.cfg.ElectionTicks))
	return false
}
