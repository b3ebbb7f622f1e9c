package raft

import (
	"example.com/raftactor/actor/event"
)

// LeaderChanged is published on the actor system's EventStream when a member has a new leader, or
// none. A member that stops or fails publishes a last one without a leader, before [Failed].
//
// [event.LeaderChanged] has its fields.
type LeaderChanged = event.LeaderChanged

// MembershipChanged is published when a member receives a configuration, and again when it is
// committed.
//
// [event.MembershipChanged] has its fields.
type MembershipChanged = event.MembershipChanged

// SnapshotSaved is published when a member's own snapshot is durable, unless the member has
// received a newer one from the leader.
//
// [event.SnapshotSaved] has its fields.
type SnapshotSaved = event.SnapshotSaved

// SnapshotFailed is published when a machine has not delivered a snapshot: Snapshot returned an
// error or nil, or a method of the machine or its View panicked, or the store could not write it.
// The member continues with a longer log, and takes the next snapshot after another
// Config.SnapshotEntries entries.
//
// [event.SnapshotFailed] has its fields.
type SnapshotFailed = event.SnapshotFailed

// SnapshotRestored is published when a member's machine has restored a snapshot, at its start or
// from the leader.
//
// [event.SnapshotRestored] has its fields.
type SnapshotRestored = event.SnapshotRestored

// DiskStalled is published when a member's oldest write has taken longer than
// [Config].DiskStallTimeout. A leader then hands over to a voter whose disk is much faster.
// [DiskRecovered] follows.
//
// [event.DiskStalled] has its fields.
type DiskStalled = event.DiskStalled

// DiskRecovered is published when no write of a member is stalled any more.
//
// [event.DiskRecovered] has its fields.
type DiskRecovered = event.DiskRecovered

// Failed is published when a member has failed, and stops. To restart it, call [Spawn] again.
//
// [event.Failed] has its fields.
type Failed = event.Failed

// IncarnationRejected is published when another member expects another incarnation of this member's
// storage, because the storage was lost or replaced. The member does not count until the leader has
// removed it and added it again.
//
// [event.IncarnationRejected] has its fields.
type IncarnationRejected = event.IncarnationRejected

// StorageOutdated is published when the group has newer information about a member than the
// member's storage: the storage is a copy or an old backup, or has lost durable writes. The member
// keeps its data, but does not count until the leader has accepted it again. A member of package
// raftactor asks for that by itself. After [Spawn], have the leader remove it and add it again.
//
// [event.StorageOutdated] has its fields.
type StorageOutdated = event.StorageOutdated

// GroupConflict is published when a peer belongs to another group of the same name, or contradicts
// committed entries. The member ignores the peer, and keeps its data. The event is repeated once a
// minute.
//
// [event.GroupConflict] has its fields.
type GroupConflict = event.GroupConflict

// Diverged is published when the machines of two members have returned different results for the
// same commands. A machine is not deterministic, the members run different versions of it, or
// memory is damaged. It is also published for different states. A member stops serving if a
// majority of the voters runs the same program and has another state.
//
// [event.Diverged] has its fields.
type Diverged = event.Diverged

// Removed is published when the group has removed a member, and the removal is committed. Stop the
// member, or add it again. A member that was down receives the event soon after its next start, if
// it can reach the leader.
//
// [event.Removed] has its fields.
type Removed = event.Removed

// EventsDropped is published after a slow event handler has made a member drop events. [Failed] and
// the last [LeaderChanged] are never dropped.
//
// [event.EventsDropped] has its fields.
type EventsDropped = event.EventsDropped
