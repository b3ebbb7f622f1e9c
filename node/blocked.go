package node

import "slices"

// A network may deliver heartbeats and lose entries, for example with a wrong MTU. Then the leader
// commits nothing, and its heartbeats prevent the election of another one. Time alone does not
// distinguish this from a large entry on a slow link. Repeated losses without progress do.

// Durations in election timeouts.
const (
	// blockedTimeouts is the duration of losses after which a peer is blocked.
	blockedTimeouts = 4
	// abstainTimeouts delays the next campaign of a blocked leader, whose longer log would win.
	abstainTimeouts = 4
	// commitStallTimeouts is the time without a commit after which a leader reports a stall. With
	// the default timeouts, the report comes before a command that waits for the commit fails.
	commitStallTimeouts = 8
)

// losses are the times of the first and the last loss of entries since a peer's last progress.
type losses struct {
	exist       bool
	first, last uint64
}

// recordLoss records that entries or a snapshot have not reached a peer.
func (n *Node) recordLoss(p *progress) {
	switch {
	case p.match == n.last():
	case p.losses.exist:
		p.losses.last = n.clock
	default:
		p.losses = losses{exist: true, first: n.clock, last: n.clock}
	}
}

// stepDownIfBlocked steps down if the leader's entries reach no majority, and reports that.
func (n *Node) stepDownIfBlocked(ticks int) bool {
	l := n.leaderState
	if n.commit >= n.disk.durable {
		l.uncommittedTicks = 0
		return false
	}
	l.uncommittedTicks += uint64(ticks)
	if n.members.voters.hasMajority(n.receivesEntries) && !n.isInTheWay() {
		return false
	}
	n.abstain()
	n.wasBlocked = true
	return true
}

// isInTheWay reports whether this leader cannot commit, and another may. Voters with stalled disks
// answer its heartbeats, so they keep it in office although it is cut off from the sound ones.
func (n *Node) isInTheWay() bool {
	l, voters := n.leaderState, n.members.voters
	if l.uncommittedTicks < commitStallTimeouts*uint64(n.cfg.ElectionTicks) {
		return false
	}
	if !voters.contains(n.id) { // the others need a new leader anyway
		return !voters.isUnanimous(n.receivesEntries)
	}
	stores := func(id ID) bool { return id == n.id || !l.progress(id).fitness.DiskStalled }
	helps := func(id ID) bool { return stores(id) && n.receivesEntries(id) }
	// A voter that is silent in spite of a connection has stopped, and would help no other leader.
	isCutOff := func(id ID) bool { return stores(id) && n.isDisconnected(n.reportedFitness, id) }
	couldCommit := func(p *progress) bool {
		wouldHelp := func(id ID) bool {
			return id == n.id || (helps(id) || isCutOff(id)) && !n.misses(p, l.progress(id))
		}
		return voters.contains(p.id) && helps(p.id) && n.isCurrent(p) && !n.hasNoReports(p) &&
			voters.hasMajority(wouldHelp)
	}
	return !voters.hasMajority(helps) && slices.ContainsFunc(l.peers, couldCommit)
}

// abstain steps down, and leaves the next election to the other voters.
func (n *Node) abstain() {
	n.resign()
	n.election.timeout += abstainTimeouts * n.cfg.ElectionTicks
}

func (n *Node) receivesEntries(id ID) bool {
	if id == n.id {
		return true
	}
	p := n.leaderState.progress(id)
	return n.isActive(p) &&
		p.losses.last-p.losses.first < blockedTimeouts*uint64(n.cfg.ElectionTicks)
}

func (n *Node) isReplicationStalled() bool {
	return n.wasBlocked || n.leaderState != nil &&
		n.leaderState.uncommittedTicks >= commitStallTimeouts*uint64(n.cfg.ElectionTicks)
}
