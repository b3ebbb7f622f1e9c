package raft

import (
	"example.com/raftactor/raftpb"
)

// Propose applies a command to the machines of all members. The reply is Proposed.
// [raftpb.Propose] has its fields.
type Propose = raftpb.Propose

// Proposed reports that the command was applied. [raftpb.Proposed] has its fields.
type Proposed = raftpb.Proposed

// OpenSession opens a session. The reply is SessionOpened. [raftpb.OpenSession] has its fields.
type OpenSession = raftpb.OpenSession

// SessionOpened has the id of a new session. [raftpb.SessionOpened] has its fields.
type SessionOpened = raftpb.SessionOpened

// Query queries the machine of the receiving member. The reply is Answer. [raftpb.Query] has
// its fields.
type Query = raftpb.Query

// Answer is the machine's answer. [raftpb.Answer] has its fields.
type Answer = raftpb.Answer

// AwaitReady waits until a member has a leader, and its machine has applied every command that
// was committed before the request. The reply is IsReady. [raftpb.AwaitReady] has its fields.
type AwaitReady = raftpb.AwaitReady

// IsReady reports that the member is up to date. [raftpb.IsReady] has its fields.
type IsReady = raftpb.IsReady

// Subscribe subscribes to the applied commands. [raftpb.Subscribe] has its fields.
type Subscribe = raftpb.Subscribe

// GrantCredit continues a subscription. [raftpb.GrantCredit] has its fields.
type GrantCredit = raftpb.GrantCredit

// SubscriptionStarted is the first message of a subscription. [raftpb.SubscriptionStarted] has
// its fields.
type SubscriptionStarted = raftpb.SubscriptionStarted

// Applied is an applied command. [raftpb.Applied] has its fields.
type Applied = raftpb.Applied

// SubscriptionEnded is the last message of a subscription. [raftpb.SubscriptionEnded] has its
// fields.
type SubscriptionEnded = raftpb.SubscriptionEnded

// Unsubscribe ends a subscription. The reply is SubscriptionEnded. [raftpb.Unsubscribe] has its
// fields.
type Unsubscribe = raftpb.Unsubscribe

// ChangeMembers makes one change to the group's members. The reply is MembersChanged, after the
// commit. [raftpb.ChangeMembers] has its fields.
type ChangeMembers = raftpb.ChangeMembers

// MembersChanged reports that the change is committed. [raftpb.MembersChanged] has its fields.
type MembersChanged = raftpb.MembersChanged

// TransferLeadership transfers the leadership to another voter. The reply is
// LeadershipTransferred, when that voter leads. [raftpb.TransferLeadership] has its fields.
type TransferLeadership = raftpb.TransferLeadership

// LeadershipTransferred reports that the target is the leader. [raftpb.LeadershipTransferred]
// has its fields.
type LeadershipTransferred = raftpb.LeadershipTransferred

// TakeSnapshot makes a member take a snapshot of its machine. The reply is SnapshotTaken, when
// a snapshot with all applied commands is durable. [raftpb.TakeSnapshot] has its fields.
type TakeSnapshot = raftpb.TakeSnapshot

// SnapshotTaken has the index of the snapshot. [raftpb.SnapshotTaken] has its fields.
type SnapshotTaken = raftpb.SnapshotTaken

// ReadSnapshot requests a part of a member's latest snapshot. The reply is SnapshotPart.
// [raftpb.ReadSnapshot] has its fields.
type ReadSnapshot = raftpb.ReadSnapshot

// SnapshotPart has the data of a snapshot from an offset on. [raftpb.SnapshotPart] has its
// fields.
type SnapshotPart = raftpb.SnapshotPart

// GetStatus requests a member's view of the group. The reply is Status. [raftpb.GetStatus] has
// its fields.
type GetStatus = raftpb.GetStatus

// Status is a member's view of its group. [raftpb.Status] has its fields.
type Status = raftpb.Status

// Latency has quantiles of the latest 256 measurements, in microseconds. [raftpb.Latency] has
// its fields.
type Latency = raftpb.Latency

// SnapshotTransfer is the progress of a snapshot between two members. [raftpb.SnapshotTransfer]
// has its fields.
type SnapshotTransfer = raftpb.SnapshotTransfer

// SavedSnapshot is a snapshot that a member has taken since its start. [raftpb.SavedSnapshot]
// has its fields.
type SavedSnapshot = raftpb.SavedSnapshot

// Event is a log record of a member, of level INFO, WARN or ERROR. [raftpb.Event] has its
// fields.
type Event = raftpb.Event

// A Problem keeps a member from its work, or may do so soon. [raftpb.Problem] has its fields.
type Problem = raftpb.Problem

// MemberInfo is a member of the current configuration. [raftpb.MemberInfo] has its fields.
type MemberInfo = raftpb.MemberInfo

// Queues are the current sizes of a member's queues. [raftpb.Queues] has its fields.
type Queues = raftpb.Queues

// Rejected reports that a request has failed, or that its outcome is unknown. [raftpb.Rejected]
// has its fields.
type Rejected = raftpb.Rejected

// File_actor_raft_proto describes the messages.
var File_actor_raft_proto = raftpb.File_actor_raft_proto
