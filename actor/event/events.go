package event

import (
	"time"

	"example.com/raftactor/node"
)

// LeaderChanged is published on the actor system's EventStream when a member has a new leader, or
// none. A member that stops or fails publishes a last one without a leader, before [Failed].
type LeaderChanged struct {
	Group  string
	Member node.ID
	// Leader is zero if the member has no leader.
	Leader node.ID
	Term   node.Term
}

// MembershipChanged is published when a member receives a new membership, and again when that
// membership is committed.
type MembershipChanged struct {
	Group         string
	Member        node.ID
	Configuration node.Configuration
	Index         node.Index
	Committed     bool
}

// SnapshotSaved is published when a member's own snapshot is durable, unless the member has
// received a newer one from the leader.
type SnapshotSaved struct {
	Group  string
	Member node.ID
	Index  node.Index
}

// SnapshotFailed is published when a member could not take a snapshot. Snapshot may have returned
// an error or nil, the state machine or its View may have panicked, or the store could not write
// the data. The member continues with a longer log, and tries again after another
// Config.SnapshotEntries entries.
type SnapshotFailed struct {
	Group  string
	Member node.ID
	// Index is the last entry of the failed snapshot.
	Index node.Index
	Err   error
}

// SnapshotRestored is published when a member's state machine has restored a snapshot, at its start
// or from the leader.
type SnapshotRestored struct {
	Group  string
	Member node.ID
	Index  node.Index
}

// DiskStalled is published when a member's oldest write has taken longer than
// Config.DiskStallTimeout. A leader then transfers its leadership to a voter whose disk is much
// faster. [DiskRecovered] follows.
type DiskStalled struct {
	Group  string
	Member node.ID
	// Duration is the duration of the write so far.
	Duration time.Duration
	// SteppedDown reports whether the member gives up its leadership at this moment.
	SteppedDown bool
}

// DiskRecovered is published when no write of a member is stalled any more.
type DiskRecovered struct {
	Group  string
	Member node.ID
	// Duration is the time since the start of the first stalled write.
	Duration time.Duration
}

// Failed is published when a member has failed, and stops. To restart it, call raft.Spawn again.
type Failed struct {
	Group  string
	Member node.ID
	Err    error
}

// IncarnationRejected is published when a peer finds that this member's storage was lost or
// replaced. The member does not count towards a quorum until the leader has removed it and added it
// again.
type IncarnationRejected struct {
	Group      string
	Member, By node.ID
	// Address is the address of By, if the transport has addresses.
	Address string
}

// StorageOutdated is published when a member's storage is older than the group remembers it. The
// storage is a copy or an old backup, or has lost durable writes. The member keeps its data, but
// does not count towards a quorum until the leader has accepted it again.
//
// A member of package raftactor requests its readmission automatically. After raft.Spawn, remove
// the member and add it again.
type StorageOutdated struct {
	Group  string
	Member node.ID
	Reason string
}

// GroupConflict is published when a peer belongs to a different group of the same name, or
// contradicts committed entries. The member ignores the peer, and keeps its data. The event is
// repeated once a minute.
type GroupConflict struct {
	Group        string
	Member, Peer node.ID
	Detail       string
}

// Diverged is published when two members have different results or states after the same commands.
// The state machine is not deterministic, the members run different versions of it, or memory is
// corrupted. A member stops serving if a quorum runs the same program and agrees on a different
// state.
//
// If Peer equals Member, the member's replay after a restart has changed its own earlier results.
type Diverged struct {
	Group        string
	Member, Peer node.ID
	// First and Last bound the indices of the commands with different results. If the states differ,
	// or only one member has skipped a command, both are the index of that state or command.
	First, Last node.Index
}

// Removed is published when the group has committed the removal of a member. Stop the member, or
// add it again. A member that was down publishes the event soon after its next start, if it can
// reach the leader.
type Removed struct {
	Group  string
	Member node.ID
}

// EventsDropped is published after a member has dropped events, which it does once 4,096 are
// waiting for a slow handler. [Failed] and the last [LeaderChanged] are never dropped.
type EventsDropped struct {
	Group  string
	Member node.ID
	Count  int
}
