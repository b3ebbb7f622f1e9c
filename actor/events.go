package raft

import (
	"example.com/raftactor/actor/event"
)

// LeaderChanged is published on the actor system's EventStream when a member has a new leader, or
// none. A member that stops or fails publishes a last one without a leader, before [Failed].
//
// It is an alias of [event.LeaderChanged], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Leader is the new leader, or zero. Term is the member's term.
type LeaderChanged = event.LeaderChanged

// MembershipChanged is published when a member receives a new membership, and again when that
// membership is committed.
//
// It is an alias of [event.MembershipChanged], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Configuration is the membership, and Index is its position in the log.
//   - Committed reports whether it is committed.
type MembershipChanged = event.MembershipChanged

// SnapshotSaved is published when a member's own snapshot is durable, unless the member has
// received a newer one from the leader.
//
// It is an alias of [event.SnapshotSaved], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Index is the last entry in the snapshot.
type SnapshotSaved = event.SnapshotSaved

// SnapshotFailed is published when a member could not take a snapshot. Snapshot may have returned
// an error or nil, the state machine or its View may have panicked, or the store could not write
// the data. The member continues with a longer log, and tries again after another
// Config.SnapshotEntries entries.
//
// It is an alias of [event.SnapshotFailed], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Index is the last entry of the failed snapshot, and Err is the cause.
type SnapshotFailed = event.SnapshotFailed

// SnapshotRestored is published when a member's state machine has restored a snapshot, at its start
// or from the leader.
//
// It is an alias of [event.SnapshotRestored], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Index is the last entry in the snapshot.
type SnapshotRestored = event.SnapshotRestored

// DiskStalled is published when a member's oldest write has taken longer than
// Config.DiskStallTimeout. A leader then transfers its leadership to a voter whose disk is much
// faster. [DiskRecovered] follows.
//
// It is an alias of [event.DiskStalled], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Duration is the time that the write has taken so far.
//   - SteppedDown reports whether the member gives up its leadership at this moment.
type DiskStalled = event.DiskStalled

// DiskRecovered is published when no write of a member is stalled any more.
//
// It is an alias of [event.DiskRecovered], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Duration is the time since the start of the first stalled write.
type DiskRecovered = event.DiskRecovered

// Failed is published when a member has failed, and stops. To restart it, call [Spawn] again.
//
// It is an alias of [event.Failed], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Err is the cause.
type Failed = event.Failed

// IncarnationRejected is published when a peer finds that this member's storage was lost or
// replaced. The member does not count towards a quorum until the leader has removed it and added it
// again.
//
// It is an alias of [event.IncarnationRejected], with these fields:
//
//   - Group and Member identify the publishing member.
//   - By is the peer, and Address is the peer's address, if the transport has addresses.
type IncarnationRejected = event.IncarnationRejected

// StorageOutdated is published when a member's storage is older than the group remembers it. The
// storage is a copy or an old backup, or has lost durable writes. The member keeps its data, but
// does not count towards a quorum until the leader has accepted it again.
//
// A member of package raftactor requests its readmission automatically. After [Spawn], remove the
// member and add it again.
//
// It is an alias of [event.StorageOutdated], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Reason describes the evidence.
type StorageOutdated = event.StorageOutdated

// GroupConflict is published when a peer belongs to a different group of the same name, or
// contradicts committed entries. The member ignores the peer, and keeps its data. The event is
// repeated once a minute.
//
// It is an alias of [event.GroupConflict], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Peer is the other member, and Detail describes the conflict.
type GroupConflict = event.GroupConflict

// Diverged is published when two members have different results or states after the same commands.
// The state machine is not deterministic, the members run different versions of it, or memory is
// corrupted. A member stops serving if a quorum runs the same program and agrees on a different
// state.
//
// If Peer equals Member, the member's replay after a restart has changed its own earlier results.
//
// It is an alias of [event.Diverged], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Peer is the other member.
//   - First and Last bound the indices of the commands with different results. If the states
//     differ, or only one member has skipped a command, both are the index of that state or
//     command.
type Diverged = event.Diverged

// Removed is published when the group has committed the removal of a member. Stop the member, or
// add it again. A member that was down publishes the event soon after its next start, if it can
// reach the leader.
//
// It is an alias of [event.Removed], with these fields:
//
//   - Group and Member identify the publishing member.
type Removed = event.Removed

// EventsDropped is published after a member has dropped events, which it does once 4,096 are
// waiting for a slow handler. [Failed] and the last [LeaderChanged] are never dropped.
//
// It is an alias of [event.EventsDropped], with these fields:
//
//   - Group and Member identify the publishing member.
//   - Count is the number of dropped events.
type EventsDropped = event.EventsDropped
