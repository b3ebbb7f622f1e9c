package node

// NeverLeads is the priority of a voter that hands the leadership over whenever it is elected, if
// another voter can take it.
const NeverLeads = -1

// Fitness reports how well this member can lead. It stays in effect until the next Fitness event.
// The driver measures the fitness, and the node compares it: followers send their fitness to the
// leader, which transfers the leadership to a fitter voter. Without this event, the node considers
// only whether its disk is stalled.
type Fitness struct {
	Condition Condition
	// Priority orders the fit members: the member with the highest priority leads. It is at least
	// [NeverLeads].
	Priority int16
	// DelayTicks is the time by which the member's state machine or disk lags. A follower reports
	// its recent maximum, so that it does not seem fast just after a command that is slow
	// everywhere.
	DelayTicks uint32
	// DiskStalled reports that the cause of [ConditionStalled] is a disk that hangs or is full, so
	// that the member stores no commands. Otherwise the cause is its state machine.
	DiskStalled bool
	// Diverged reports that a cause of [ConditionStalled] is a state machine whose state has
	// diverged. The member then campaigns after all others, and accepts no transfer. As the leader,
	// it gives way to any voter that is not stalled, without waiting for that voter to get ahead of
	// it.
	Diverged bool
	// Disconnected has bit k set if there is no connection to Members[k] of this member's newest
	// configuration. Followers exchange no messages, so only the transport knows whether they could
	// elect one of themselves.
	Disconnected uint64
}

// A Condition is the state of a member's state machine and disk. Higher values are worse.
type Condition uint8

// The conditions. Zero counts as fit. A leader sees it for a member that reports no fitness.
const (
	// ConditionFit means that the member leads unless another fit member has a higher priority.
	ConditionFit Condition = iota + 1
	// ConditionReluctant means that the member works, but receives the leadership only from a
	// leader that must give way.
	ConditionReluctant
	// ConditionSlow means that the member may stall soon. As a leader, it does not pause its
	// heartbeats while it has unapplied entries, so that it knows the followers' current fitness.
	ConditionSlow
	// ConditionStalled means that the member does not serve in time. As a leader, it gives way to a
	// much faster voter.
	ConditionStalled
)

// String returns the name of the condition in lower case.
func (c Condition) String() string {
	return [...]string{"unknown", "fit", "reluctant", "slow", "stalled"}[min(c, ConditionStalled)]
}

func (f Fitness) neverLeads() bool { return f.Priority <= NeverLeads }

// fitness returns the driver's last report, changed to stalled if the node sees that the disk is
// stalled.
func (n *Node) fitness() Fitness {
	f := n.reportedFitness
	if n.isDiskStalled() {
		f.Condition, f.DiskStalled = ConditionStalled, true
		f.DelayTicks = max(f.DelayTicks, uint32(n.clock-n.disk.pending.at(0).since))
	}
	return f
}

// setFitness handles a [Fitness]. Followers normally report their fitness in heartbeat replies, but
// a leader that pauses its heartbeats sends none for several seconds. A follower therefore reports
// a change at once.
func (n *Node) setFitness(f Fitness) {
	f.Condition = max(f.Condition, ConditionFit) // zero would mean that there is no report
	isNews := f.Condition != n.reportedFitness.Condition ||
		f.DiskStalled != n.reportedFitness.DiskStalled ||
		f.Disconnected != n.reportedFitness.Disconnected
	n.reportedFitness = f
	switch {
	case !isNews:
	case n.needsCurrentFitness():
		n.endPause()
	case n.role == Follower && n.leader != None && n.leaderIncarnation != 0:
		n.sendHeartbeatReply(n.header(n.leader, n.leaderIncarnation), 0)
	}
}

// needsCurrentFitness reports whether this member is a slow or stalled leader with unapplied
// entries. It may soon have to transfer the leadership, so it needs up-to-date fitness reports from
// its followers.
func (n *Node) needsCurrentFitness() bool {
	return n.role == Leader && n.reportedFitness.Condition >= ConditionSlow &&
		n.machine.applied < n.last()
}

// announcedDelay returns the value for Heartbeat.DelayTicks. A leader with a delay keeps sending
// regular heartbeats, so the followers also learn when the delay ends.
func (n *Node) announcedDelay() uint32 {
	if !n.needsCurrentFitness() {
		return 0
	}
	return n.reportedFitness.DelayTicks
}

// recordFitness records the fitness in a follower's reply. If a changed fitness makes a voter the
// better leader, the next heartbeat becomes due at once.
func (n *Node) recordFitness(p *progress, m *HeartbeatReply) {
	if m.Round == 0 && m.Fitness.Condition == 0 { // a reply to an earlier term
		return
	}
	isNews := !p.hasFitness || p.fitness.rank() != m.Fitness.rank()
	if p.hasFitness && m.Applied > p.applied {
		p.appliedAt = n.clock
	}
	p.fitness, p.applied, p.hasFitness = m.Fitness, m.Applied, true
	if isNews && n.successor() != nil {
		n.leaderState.sinceHeartbeat = max(n.leaderState.pause, n.cfg.HeartbeatTicks)
	}
}

// probeDisk handles a [ProbeDisk]. The record changes nothing, so no message has to wait for it.
func (n *Node) probeDisk() { n.wrote("term and vote", n.log.SetHardState(n.hardState)) }
