package node

import "slices"

// A leader whose machine or disk hangs still sends heartbeats, so no follower would replace it.
// And an election knows nothing of priorities. So the leader looks for a better one in each tick,
// and begins a transfer by itself. The comparison is relative: if a command or all disks are slow
// for every member, another leader would gain nothing.

const (
	// speedupMin is the factor by which a successor must be faster than a stalled leader. On equal
	// disks, a write takes one or two syncs, depending on when it arrives.
	speedupMin = 3
	// handOverWaitMax limits the wait between transfers to a voter, in election timeouts.
	handOverWaitMax = 128
	// goBetweenWaitMin is the first wait after a transfer to a voter that never leads.
	goBetweenWaitMin = 10
	// catchUpWaitMax limits the extra time for a successor with a slow disk, in election timeouts.
	catchUpWaitMax = 20
)

// A handOverBackoff delays the next transfer after one that may have been in vain: each attempt
// holds up commands, and may cost an election. It outlasts the leadership.
type handOverBackoff struct{ until, ticks uint64 }

// handOver begins a transfer if another voter should lead.
func (n *Node) handOver() {
	if n.transfer.target != None || n.leaderState.removed || n.isBeingFounded() {
		return
	}
	if p := n.successor(); p != nil {
		n.beginTransfer(transfer{target: p.id, automatic: true}, TransferYields)
		// A slow disk has to finish one sync, and make another.
		wait := min(2*uint64(p.fitness.DelayTicks), catchUpWaitMax*uint64(n.cfg.ElectionTicks))
		n.transfer.deadlineMax = n.transfer.deadline + wait
	}
}

// extendHandOver moves the deadline of a transfer while a stuck leader waits for the disk of its
// successor. It reports whether it has.
func (n *Node) extendHandOver() bool {
	t := &n.transfer
	if n.clock >= t.deadlineMax || !n.isMachineStuck() ||
		!t.confirmed && (n.role != Leader || !n.isResponsive(t.target)) {
		return false
	}
	t.deadline = n.clock + 1
	return true
}

// isMachineStuck reports whether this member is stalled, and its machine has entries to apply. Such
// a leader answers no command in time, so it can afford to wait for a successor.
func (n *Node) isMachineStuck() bool {
	return n.reportedFitness.Condition >= ConditionStalled &&
		n.machine.applied < min(n.commit, n.disk.durable)
}

// successor returns the best of the voters that should lead instead of this member, or nil. Group
// and term decide between equals, so that the groups of a process do not all move to the same one.
func (n *Node) successor() *progress {
	return n.bestVoter(uint64(n.group)>>32+uint64(n.hardState.Term), func(p *progress) bool {
		mayLead := !p.fitness.neverLeads() || n.needsGoBetween()
		return n.isCurrent(p) && mayLead && n.shouldReplace(p) &&
			n.clock >= n.handOverBackoffs[p.id].until
	})
}

// isCurrent reports whether a peer has told its fitness, and follows the log closely. If all disks
// are slow, none does under load, and a stuck leader is content with the committed entries.
func (n *Node) isCurrent(p *progress) bool {
	return p.hasFitness && p.state == replicating &&
		(p.match >= n.leaderState.ends[0] || p.match >= n.commit && n.isMachineStuck())
}

// needsGoBetween reports whether this leader is stalled, and may be kept from its successor: its
// disk withholds entries, or a voter does not get them. A voter that never leads may then reach
// that successor, and passes the leadership on.
func (n *Node) needsGoBetween() bool {
	if own := n.fitness(); own.Condition < ConditionStalled || own.neverLeads() {
		return false
	}
	isOutOfReach := func(p *progress) bool {
		return n.members.voters.contains(p.id) && !p.fitness.neverLeads() && !n.isUnproven(p.id) &&
			(!n.isResponsive(p.id) || !n.isCurrent(p))
	}
	return n.isDiskStalled() ||
		n.clock >= n.goBetweenBackoff.until && slices.ContainsFunc(n.leaderState.peers, isOutOfReach)
}

// shouldReplace is the rule by which a voter should lead instead of this member.
func (n *Node) shouldReplace(p *progress) bool {
	own, other := n.fitness(), p.fitness
	switch {
	case own.neverLeads() && other.Condition < ConditionSlow: // a slow one would hand back
		return true
	case own.Condition >= ConditionStalled:
		return n.isAhead(p) && speedupMin*uint64(other.DelayTicks) <= uint64(own.DelayTicks)
	case other.Condition == ConditionFit && n.isBetterConnected(p) && !n.hasStoringMajority():
		return n.mayHaveStoringMajority(p)
	default:
		return other.Condition <= ConditionFit && other.Priority > own.Priority &&
			uint64(other.DelayTicks) <= speedupMin*uint64(own.DelayTicks) &&
			!n.leaderState.isPlaced && n.isConnectedEnough(p)
	}
}

// isAhead reports whether a voter has done the work at which this leader is stuck, if there is any.
// One that has only just received it has no delay either.
func (n *Node) isAhead(p *progress) bool {
	applied := p.applied
	if p.fitness.Condition == 0 {
		applied = p.commitAcked
	}
	return n.isDiskStalled() && p.match > n.disk.durable || applied > n.machine.applied ||
		n.machine.applied == n.last()
}

// bestVoter returns the best leader among the responsive voters that pass a test, or nil. Among
// equals, it prefers the longest log. Then it takes the first one from an offset on.
func (n *Node) bestVoter(offset uint64, passes func(*progress) bool) (best *progress) {
	peers := n.leaderState.peers
	for k := range peers {
		p := peers[(uint64(k)+offset)%uint64(len(peers))]
		if !passes(p) || !n.members.voters.contains(p.id) || !n.isResponsive(p.id) {
			continue
		}
		if best == nil {
			best = p
		} else if order := p.fitness.compare(best.fitness); order > 0 ||
			order == 0 && p.match > best.match {
			best = p
		}
	}
	return best
}

// objectionTo returns the reason why a requested transfer would do harm or be undone, or "".
func (n *Node) objectionTo(p *progress, purpose TransferPurpose) string {
	own, other := n.fitness(), p.fitness
	switch {
	case other.neverLeads():
		return "it is set never to lead: choose another voter, or change its priority"
	case other.Condition >= ConditionStalled && own.Condition < ConditionSlow,
		other.Condition > ConditionFit && purpose == TransferBalances:
		return "it is unfit to lead: its status has the cause"
	case other.Priority < own.Priority && purpose == TransferBalances:
		return ErrOutranked.Error()
	case purpose == TransferBalances && (!n.reachesAllPeers(p) || !n.isConnectedEnough(p)):
		return "it reaches fewer members than the leader"
	case purpose == TransferBalances && n.isDistant(p.id),
		purpose == TransferYields && n.isDistant(p.id) && !n.hasDistantMajority():
		return "its replies are too late for an election"
	}
	return ""
}

// recordHandOver records the outcome of a transfer that this member has begun by itself.
func (n *Node) recordHandOver(t transfer, hasSucceeded bool) {
	if hasSucceeded {
		delete(n.handOverBackoffs, t.target)
		if t.id&transferInsists != 0 {
			n.recordGoBetween()
		}
		return
	}
	if n.handOverBackoffs == nil {
		n.handOverBackoffs = map[ID]handOverBackoff{}
	}
	n.handOverBackoffs[t.target] = n.doubled(n.handOverBackoffs[t.target], 1)
}

// recordGoBetween delays the next transfer to a go-between, for longer while the stalls keep
// coming. One that finds no successor returns the leadership as soon as this member has caught up.
func (n *Node) recordGoBetween() {
	last := n.goBetweenBackoff
	if n.clock > last.until+last.ticks {
		last = handOverBackoff{}
	}
	n.goBetweenBackoff = n.doubled(last, goBetweenWaitMin)
}

// doubled returns the wait that follows another one. It has at least so many election timeouts.
func (n *Node) doubled(last handOverBackoff, timeoutsMin uint64) handOverBackoff {
	timeout := uint64(n.cfg.ElectionTicks)
	ticks := min(max(2*last.ticks, timeoutsMin*timeout), handOverWaitMax*timeout)
	return handOverBackoff{until: n.clock + ticks, ticks: ticks}
}
