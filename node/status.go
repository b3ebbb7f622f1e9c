package node

// Status describes a node between two steps.
type Status struct {
	Incarnation Incarnation
	// Group is zero until the member knows that the id of its group is committed.
	Group GroupID

	Role Role
	Term Term
	// Vote is the candidate for which the member has voted in Term, or None.
	Vote ID
	// Leader is None if no leader is known.
	Leader ID
	// LeaderDelayTicks is the DelayTicks of the leader's last [Heartbeat], on a follower.
	LeaderDelayTicks uint32
	// FirstIndex and LastIndex describe the log. Snapshot is the index of its snapshot.
	FirstIndex, LastIndex, Snapshot Index
	// Applied is the highest index that the state machine has received. MachineApplied is the
	// highest index that it has applied.
	Commit, Applied, MachineApplied Index
	// Durable is the highest index up to which the log is durable.
	Durable Index
	// Applicable is the highest index that the state machine may receive: Commit after
	// [ApplyUnsynced], and otherwise at most Durable.
	Applicable Index
	// UnsyncedTicks is the age of the oldest write that is not durable, and UnsyncedSeq is its
	// sequence number. Both are zero if all writes are durable.
	UnsyncedTicks uint64
	UnsyncedSeq   uint64
	// Configuration is the newest one in the log, which is in effect, committed or not.
	Configuration Configuration
	// ConfigurationIndex is the index of its entry.
	ConfigurationIndex Index
	// ReachedVersion is the result of [Node.ReachedVersion].
	ReachedVersion uint32
	// TransferTarget is the target of a leadership transfer in progress, or None.
	TransferTarget ID
	// Placed reports that this member leads because of a transfer with [TransferPlaces].
	Placed bool
	// UncommittedBytes is the size of the leader's own entries that are not durable, or that the state
	// machine has not received.
	UncommittedBytes int
	// UnappliedBytes is the size of the entries that the state machine has received, but not applied.
	UnappliedBytes int
	// Peers are the other members and those that were removed recently, on the leader. They are
	// valid until the next call of [Node.Status].
	Peers []PeerStatus
	// ReplicationStalled reports that this leader's entries have reached no majority for eight
	// election timeouts, or that it has stepped down because they were lost. It is cleared when the
	// member commits an entry or follows another leader.
	ReplicationStalled bool
	// AwaitedVoter is a voter that is catching up, if this leader's next commit waits only for such
	// voters, or None. This wait does not count as a stall.
	AwaitedVoter ID
	// SupersededBy is the peer that has proved that a recovered or restored group has replaced this
	// group (see [GroupID.Successor]), or None. A superseded member keeps its log, but never leads,
	// follows or votes again.
	SupersededBy ID
	// ContradictedBy is the leader whose log lacks entries that this member has committed, or None.
	// A contradicted member keeps its log, accepts no snapshot, and fails each [ReadIndex], until
	// it leads, or the log of a leader matches its committed entries.
	ContradictedBy ID
}

// PeerStatus is the leader's view of another member.
type PeerStatus struct {
	ID ID
	// State is "probe", "replicate" or "snapshot".
	State       string
	Match, Next Index
	// InflightMessages and InflightBytes measure the messages with entries that the member has not
	// acknowledged.
	InflightMessages, InflightBytes int
	// Paused reports that the leader is waiting before it sends more entries: for the reply to a
	// probe, or for room in the transport.
	Paused bool
	// TicksSinceContact is the time since the leader last heard from the member, or since it became
	// the leader. It does not include a pause of heartbeats in which the leader sends nothing.
	TicksSinceContact uint64
	// Active reports that the leader considers the member alive. During a pause of heartbeats, it
	// stays true through a long silence, because the transport would report a lost connection.
	Active bool
	// Removed reports that the member was removed, and that the leader keeps replicating to it so that
	// it learns of the removal.
	Removed bool
	// Fitness is the last fitness that the member has reported, or zero.
	Fitness Fitness
	// DisconnectedVoters is the number of voters that answer the leader, and have no connection to
	// this voter.
	DisconnectedVoters int
	// Distant reports that the round trip to the member is too long for an election.
	Distant bool
}

// Status returns the node's status. It allocates nothing in steady state.
func (n *Node) Status() Status {
	s := Status{
		Incarnation: n.incarnation, Role: n.role, Term: n.hardState.Term, Vote: n.hardState.Vote,
		Leader: n.leader, FirstIndex: n.log.FirstIndex(), LastIndex: n.last(),
		Snapshot: n.snapshots.index, Commit: n.commit, Durable: n.disk.durable,
		Applicable: n.applicable(), Applied: n.applied, MachineApplied: n.machine.applied,
		Configuration: n.members.newest.configuration, TransferTarget: n.transfer.target,
		UnappliedBytes: n.machine.bytes, Group: n.group, ReachedVersion: n.ReachedVersion(),
		ReplicationStalled: n.isReplicationStalled(), SupersededBy: n.superseded.by,
		LeaderDelayTicks: n.leaderDelayTicks, ConfigurationIndex: n.members.newest.index,
		ContradictedBy: n.contradiction.by,
	}
	if n.disk.pending.count > 0 {
		oldest := n.disk.pending.at(0)
		s.UnsyncedTicks, s.UnsyncedSeq = n.clock-oldest.since, oldest.seq
	}
	if n.leaderState == nil {
		return s
	}
	s.UncommittedBytes, s.Placed = n.leaderState.proposed.bytes, n.leaderState.isPlaced
	s.AwaitedVoter = n.awaitedVoter()
	n.peerStatus = n.peerStatus[:0]
	for _, p := range n.leaderState.peers {
		n.peerStatus = append(n.peerStatus, PeerStatus{
			ID: p.id, State: string(p.state), Match: p.match, Next: p.next, Paused: p.paused,
			InflightMessages: p.inflights.runs.count, InflightBytes: p.inflights.bytes,
			TicksSinceContact: n.silentTicks(p), Active: n.isActive(p),
			Removed: p.removedAt != 0, Fitness: p.fitness,
			DisconnectedVoters: n.disconnectedVoters(p), Distant: p.roundTrips.areLong(),
		})
	}
	s.Peers = n.peerStatus
	return s
}

// Role returns this member's current role.
func (n *Node) Role() Role { return n.role }

// Term returns this member's term.
func (n *Node) Term() Term { return n.hardState.Term }

// Leader returns the leader of this term, or None if no leader is known.
func (n *Node) Leader() ID { return n.leader }

// Configuration returns the newest configuration in the log, which is in effect, committed or not.
func (n *Node) Configuration() Configuration { return n.members.newest.configuration }
