package node

// A network may deliver heartbeats but lose entries, for example because of a wrong MTU. The leader
// then commits nothing, and its heartbeats prevent the election of a new leader. A timeout cannot
// distinguish this fault from a large entry on a slow link, so the leader looks for repeated losses
// without any progress.

// Durations in election timeouts.
const (
	// blockedTimeouts is how long a peer must keep losing entries before it counts as blocked.
	blockedTimeouts = 4
	// abstainTimeouts delays the next campaign of a leader that has stepped down because it was
	// blocked. Otherwise its longer log would win the election again.
	abstainTimeouts = 4
	// commitStallTimeouts is the time without a commit after which a leader reports a stall. With
	// the default timeouts, the report comes before a command that waits for the commit fails.
	commitStallTimeouts = 8
)

// losses records when entries to a peer were first and last lost since that peer last made
// progress. The times are on the node's clock.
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

// recordProgress records that further entries, or further bytes of a snapshot, have reached a peer.
func (n *Node) recordProgress(p *progress) {
	p.losses, p.progressAt, p.hasProgressed = losses{}, n.clock, true
}

// progressedWithin reports whether a peer has made progress within the given number of election
// timeouts.
func (n *Node) progressedWithin(p *progress, timeouts uint64) bool {
	return p.hasProgressed && n.clock-p.progressAt < timeouts*uint64(n.cfg.ElectionTicks)
}

// awaitedVoter explains a commit that has been pending for at least an election timeout. If a
// majority will have the next entry as soon as some voters have caught up, and those voters are
// making progress, it returns one of them. Otherwise it returns None.
func (n *Node) awaitedVoter() ID {
	l := n.leaderState
	if l == nil || l.uncommittedTicks < uint64(n.cfg.ElectionTicks) {
		return None
	}
	// Entries of earlier terms are committed only together with the first entry of this term.
	next, awaited := max(n.commit+1, l.firstIndex), None
	isReadyOrCatchingUp := func(id ID) bool {
		p := l.progress(id)
		if id == n.id || p.match >= next {
			return true
		}
		isBehind := p.snapshot != 0 || p.match+1 < next
		// A voter that has caught up during this wait still needs time for the next entry.
		wasBehind := n.clock-p.progressAt < l.uncommittedTicks
		if !isBehind && !wasBehind || !n.progressedWithin(p, commitStallTimeouts) {
			return false
		}
		awaited = id
		return true
	}
	if !n.members.voters.hasMajority(isReadyOrCatchingUp) {
		return None
	}
	return awaited
}

// stepDownIfBlocked steps down if the leader's entries do not reach a majority, and reports whether
// it has stepped down.
func (n *Node) stepDownIfBlocked(ticks int) bool {
	l := n.leaderState
	if n.commit >= n.disk.durable {
		l.uncommittedTicks = 0
		return false
	}
	l.uncommittedTicks += uint64(ticks)
	if n.members.voters.hasMajority(n.receivesEntries) && !n.isStuckInRemoval() {
		return false
	}
	n.abstain()
	n.wasBlocked = true
	return true
}

// isStuckInRemoval reports whether this leader has long been unable to commit its own removal or
// demotion while its entries do not reach some voter. The other members may reach that voter, and
// they need a new leader anyway.
func (n *Node) isStuckInRemoval() bool {
	voters := n.members.voters
	return !voters.contains(n.id) && !voters.isUnanimous(n.receivesEntries) &&
		n.leaderState.uncommittedTicks >= commitStallTimeouts*uint64(n.cfg.ElectionTicks)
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
	isLate := n.wasBlocked || n.leaderState != nil &&
		n.leaderState.uncommittedTicks >= commitStallTimeouts*uint64(n.cfg.ElectionTicks)
	return isLate && n.awaitedVoter() == None
}
