package node

import (
	"cmp"
	"errors"
	"slices"
)

// A leader whose machine or disk hangs still sends heartbeats, so no follower would replace it.
// And an election knows nothing of priorities. So the leader looks for a better one in each tick,
// and begins a transfer by itself. leadsBetter decides who is better, and this file makes sure that
// the transfer can succeed.

// handOverWaitMax limits the wait between transfers to a voter, in election timeouts.
const handOverWaitMax = 128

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
	}
}

// successor returns the best of the voters that should lead instead of this member, or nil. Group
// and term decide between equals, so that the groups of a process do not all move to the same one.
func (n *Node) successor() *progress {
	own := n.fitness()
	return n.bestVoter(uint64(n.group)>>32+uint64(n.hardState.Term), func(p *progress) bool {
		return p.hasFitness && leadsBetter(p.fitness, own, n.leaderState.isPlaced) &&
			n.canTakeOver(p, own)
	})
}

// canTakeOver reports whether a transfer to a better voter is likely to succeed, and to help.
func (n *Node) canTakeOver(p *progress, own Fitness) bool {
	followsClosely := p.state == replicating && p.match >= min(n.leaderState.ends[0], n.commit)
	switch {
	case !followsClosely || n.clock < n.handOverBackoffs[p.id].until:
		return false
	case own.Condition >= ConditionStalled:
		return own.Diverged || n.isAhead(p)
	default: // a priority is no reason to cut a member off
		return own.neverLeads() || n.reachesAllPeers(p)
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
		if best == nil || cmp.Or(cmp.Compare(p.fitness.rank(), best.fitness.rank()),
			cmp.Compare(best.match, p.match)) < 0 {
			best = p
		}
	}
	return best
}

// objectionTo returns the reason why a requested transfer would do harm or be undone, or nil.
func (n *Node) objectionTo(p *progress, purpose TransferPurpose) error {
	own, other := n.fitness(), p.fitness
	switch {
	case other.neverLeads():
		return errors.New("it is set never to lead: choose another voter, or change its priority")
	case other.Condition >= ConditionStalled && own.Condition < ConditionSlow,
		other.Condition > ConditionFit && purpose == TransferBalances:
		return errors.New("it is unfit to lead: its status has the cause")
	case other.Priority < own.Priority && purpose == TransferBalances:
		return ErrOutranked
	case purpose == TransferBalances && !n.reachesAllPeers(p):
		return errors.New("it reaches fewer members than the leader")
	case purpose == TransferBalances && slices.ContainsFunc(n.leaderState.peers, n.needsThisLeader):
		return errors.New("another leader would send a member its snapshot again")
	case purpose == TransferBalances && n.isDistant(p.id),
		purpose == TransferYields && n.isDistant(p.id) && !n.hasDistantMajority():
		return errors.New("its replies are too late for an election")
	}
	return nil
}

// needsThisLeader reports whether a member is catching up by a snapshot, and does not follow
// closely yet. Another leader has another snapshot, and may lack the entries after this one.
func (n *Node) needsThisLeader(p *progress) bool {
	return n.isCatchingUpBySnapshot(p) &&
		(p.state == snapshotting || p.match < n.leaderState.ends[0])
}

// recordHandOver records the outcome of a transfer that this member has begun by itself.
func (n *Node) recordHandOver(t transfer, hasSucceeded bool) {
	if hasSucceeded {
		delete(n.handOverBackoffs, t.target)
		return
	}
	if n.handOverBackoffs == nil {
		n.handOverBackoffs = map[ID]handOverBackoff{}
	}
	timeout := uint64(n.cfg.ElectionTicks)
	ticks := min(max(2*n.handOverBackoffs[t.target].ticks, timeout), handOverWaitMax*timeout)
	n.handOverBackoffs[t.target] = handOverBackoff{until: n.clock + ticks, ticks: ticks}
}
