package node

// On slow disks, an election takes longer than the election timeout: the candidate writes its vote,
// and then the voters write theirs. The members that have written first would begin the next
// election before this one can end. So a member refuses pre-votes while its own disk suggests that
// votes are still being written. It must not grant them later instead: the grants would arrive
// together with the votes, and depose the winner.

// voteWaitMax limits the wait for the disks of others after a stalled write, in election timeouts.
const voteWaitMax = 10

// awaitsVotes reports whether the election of this term may still be decided by a slow write.
func (n *Node) awaitsVotes() bool {
	isWritingVote := n.hardState.Vote != None && n.disk.hardSeq > n.disk.synced
	return n.termLeader == None && (isWritingVote || n.clock < n.election.votesDue)
}

// expectSuccessor begins the wait of a leader that gives way. The successor's disk has to finish
// one sync, and make another for its vote.
func (n *Node) expectSuccessor(id ID) {
	n.election.successor = id
	if p := n.leaderState.progress(id); p != nil {
		n.election.successorDue = n.clock + 2*uint64(p.fitness.DelayTicks)
	}
	n.election.successorDueMax = n.clock + voteWaitMax*uint64(n.cfg.ElectionTicks)
}

// doubtSuccessor ends the wait for a successor that has stopped or is silent.
func (n *Node) doubtSuccessor(peer ID) {
	if peer == n.election.successor {
		n.election.successorDue = 0
	}
}

// awaitsSuccessor reports whether this member has given way, and must not campaign yet. With a
// faster disk it would overtake the successor, which has to write its vote, and would win in vain.
// While its machine is stuck, it loses nothing by waiting longer.
func (n *Node) awaitsSuccessor() bool {
	return n.termLeader == None && n.clock < n.election.successorDueMax &&
		(n.clock < n.election.successorDue || n.isMachineStuck())
}

// extendElection runs in each tick in which the term or the vote is not durable. The other voters
// probably need as long for their writes. The timer waits for them only until the disk stalls, so
// that a member whose disk alone has hung campaigns soon after. It reports whether the timer waits.
func (n *Node) extendElection(ticks int) bool {
	if !n.isDiskStalled() {
		n.election.elapsed -= ticks
		return true
	}
	waited := n.clock - n.disk.pending.at(0).since
	n.election.votesDue = n.clock + min(waited, voteWaitMax*uint64(n.cfg.ElectionTicks))
	return false
}
