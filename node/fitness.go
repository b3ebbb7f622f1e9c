package node

import "cmp"

// NeverLeads is the priority of a voter that leads only while no other one can.
const NeverLeads = -1

// Fitness reports how well this member can lead. It holds until the next one. The driver measures
// and judges, and the node compares: followers send their fitness to the leader, which transfers
// the leadership to a voter that does better. Without this event, only a stalled disk counts.
type Fitness struct {
	Condition Condition
	// Priority orders the fit members: the highest one leads. It is at least [NeverLeads].
	Priority int16
	// DelayTicks is the time by which the member's machine or disk is late. A follower reports its
	// recent maximum, so that it does not seem fast just after a command that is slow everywhere.
	DelayTicks uint32
}

// A Condition is the state of a member's machine and disk. Higher values are worse.
type Condition uint8

// The conditions. Zero is that of a member that reports none, as in older releases. It counts as
// fit.
const (
	// Fit: the member leads if no fit one has a higher priority.
	Fit Condition = iota + 1
	// Reluctant: the member works, but gets the leadership only from a leader that must give way.
	Reluctant
	// Slow: the member may stall soon. As a leader, it keeps its knowledge of the others current.
	Slow
	// Stalled: the member does not serve in time. As a leader, it gives way to a much faster voter.
	Stalled
)

// compare returns a positive number if f is the better leader, and zero if the two are equal.
func (f Fitness) compare(other Fitness) int { return cmp.Compare(other.rank(), f.rank()) }

// rankBits is the size of a rank.
const rankBits = 19

// rank orders the members as leaders. The best one has the lowest.
func (f Fitness) rank() uint64 {
	class := 2 * uint64(max(f.Condition, Fit)-Fit)
	if f.neverLeads() {
		class = max(class, 2*uint64(Stalled-Fit)-1) // only a stalled member is worse
	}
	return min(class, 7)<<16 | uint64(1<<15-1-int(f.Priority))
}

func (f Fitness) neverLeads() bool { return f.Priority <= NeverLeads }

// fitness returns the driver's report, with what the node knows of the disk.
func (n *Node) fitness() Fitness {
	f := n.reportedFitness
	if n.isDiskStalled() {
		f.Condition = Stalled
		f.DelayTicks = max(f.DelayTicks, uint32(n.clock-n.disk.pending.at(0).since))
	}
	return f
}

// setFitness handles a [Fitness]. A leader that pauses would not ask for seconds, so a follower
// announces a new condition by itself.
func (n *Node) setFitness(f Fitness) {
	isNews := f.Condition != n.reportedFitness.Condition
	n.reportedFitness = f
	switch {
	case !isNews:
	case n.needsCurrentFitness():
		n.endPause()
	case n.role == Follower && n.leader != None && n.leaderIncarnation != 0:
		n.sendHeartbeatReply(n.header(n.leader, n.leaderIncarnation), 0)
	}
}

// needsCurrentFitness reports whether this member leads, and may soon have to compare itself with
// the others.
func (n *Node) needsCurrentFitness() bool {
	return n.role == Leader && n.reportedFitness.Condition >= Slow && n.machine.applied < n.last()
}

// announcedDelay returns Heartbeat.DelayTicks. A leader that announces a delay does not pause, so
// the followers also learn of its end.
func (n *Node) announcedDelay() uint32 {
	if !n.needsCurrentFitness() {
		return 0
	}
	return n.reportedFitness.DelayTicks
}

// recordFitness records the fitness in a follower's reply. A better leader need not wait for the
// next heartbeat.
func (n *Node) recordFitness(p *progress, m *HeartbeatReply) {
	if m.Round == 0 && m.Fitness.Condition == 0 { // a reply to an earlier term
		return
	}
	isNews := !p.hasFitness || p.fitness.compare(m.Fitness) != 0
	if p.hasFitness && m.Applied > p.applied {
		p.appliedAt = n.clock
	}
	p.fitness, p.applied, p.hasFitness = m.Fitness, m.Applied, true
	if isNews && n.successor() != nil {
		n.leaderState.sinceHeartbeat = max(n.leaderState.pause, n.cfg.HeartbeatTicks)
	}
}

// isPeerDiskStalled reports whether a follower's stall is one of its disk. The follower does not
// name the cause. It is the disk if the log lags, or if the machine has nothing to do.
func (n *Node) isPeerDiskStalled(p *progress) bool {
	return p.fitness.Condition == Stalled &&
		(p.match < n.leaderState.ends[0] || p.applied >= min(p.match, n.commit))
}

// probeDisk handles a [ProbeDisk]. The record changes nothing, so no message has to wait for it.
func (n *Node) probeDisk() { n.wrote("term and vote", n.log.SetHardState(n.hardState)) }
