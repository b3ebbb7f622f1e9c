package raft

import (
	"example.com/raftactor/raftpb"
)

// Consistency is the consistency of a [Query]:
//
//   - LINEARIZABLE sees every command that was acknowledged before the query was sent.
//   - LOCAL sees the commands that the receiving member has applied, and needs no quorum.
type Consistency = raftpb.Consistency

// [raftpb.Consistency] describes these values.
const (
	Consistency_LINEARIZABLE = raftpb.Consistency_LINEARIZABLE
	Consistency_LOCAL        = raftpb.Consistency_LOCAL
)

// Code is the reason in a [Rejected]. Each code means the same as the error with its name:
// OVERLOADED is [ErrOverloaded], for example. OUT_OF_ORDER concerns only requests that set
// Propose.After.
//
// Do not retry a request after INVALID, TOO_LARGE, DENIED or SESSION_EXPIRED. A member that has not
// started yet replies STOPPED.
type Code = raftpb.Code

// [raftpb.Code] describes these values.
const (
	Code_CODE_UNSPECIFIED    = raftpb.Code_CODE_UNSPECIFIED
	Code_NOT_LEADER          = raftpb.Code_NOT_LEADER
	Code_OVERLOADED          = raftpb.Code_OVERLOADED
	Code_TOO_LARGE           = raftpb.Code_TOO_LARGE
	Code_TRANSFERRING        = raftpb.Code_TRANSFERRING
	Code_CHANGE_IN_PROGRESS  = raftpb.Code_CHANGE_IN_PROGRESS
	Code_FAILED_PRECONDITION = raftpb.Code_FAILED_PRECONDITION
	Code_SUPERSEDED          = raftpb.Code_SUPERSEDED
	Code_DEADLINE            = raftpb.Code_DEADLINE
	Code_OUTCOME_COMPACTED   = raftpb.Code_OUTCOME_COMPACTED
	Code_STOPPED             = raftpb.Code_STOPPED
	Code_INVALID             = raftpb.Code_INVALID
	Code_QUERY_FAILED        = raftpb.Code_QUERY_FAILED
	Code_SESSION_EXPIRED     = raftpb.Code_SESSION_EXPIRED
	Code_UNREACHABLE         = raftpb.Code_UNREACHABLE
	Code_DENIED              = raftpb.Code_DENIED
	Code_SKIPPED             = raftpb.Code_SKIPPED
	Code_FENCED              = raftpb.Code_FENCED
	Code_OUT_OF_ORDER        = raftpb.Code_OUT_OF_ORDER
	Code_NO_SPACE            = raftpb.Code_NO_SPACE
)

// Outcome reports whether a rejected request may have an effect:
//
//   - NOT_APPLIED: it has no effect, now or later. You can safely send it again.
//   - UNKNOWN: it may have been applied, or may be applied later.
type Outcome = raftpb.Outcome

// [raftpb.Outcome] describes these values.
const (
	Outcome_OUTCOME_UNSPECIFIED = raftpb.Outcome_OUTCOME_UNSPECIFIED
	Outcome_NOT_APPLIED         = raftpb.Outcome_NOT_APPLIED
	Outcome_UNKNOWN             = raftpb.Outcome_UNKNOWN
)

// SubscriptionEnded_Reason is the reason in a [SubscriptionEnded]:
//
//   - UNSUBSCRIBED: the subscriber has sent [Unsubscribe].
//   - STOPPED: the member has stopped, or is no longer in the group. Subscribe at another member.
//   - SNAPSHOT: the next command was compacted. Read the state with a [Query], and subscribe again.
//   - DISCONNECTED: Proto.Actor's remoting has lost the connection, and perhaps commands with it.
//     Subscribe again after the last command that has arrived.
//   - TOO_LARGE: a command is too large for the subscriber's remoting. Detail names the remedy.
type SubscriptionEnded_Reason = raftpb.SubscriptionEnded_Reason

// [raftpb.SubscriptionEnded_Reason] describes these values.
const (
	SubscriptionEnded_REASON_UNSPECIFIED = raftpb.SubscriptionEnded_REASON_UNSPECIFIED
	SubscriptionEnded_UNSUBSCRIBED       = raftpb.SubscriptionEnded_UNSUBSCRIBED
	SubscriptionEnded_STOPPED            = raftpb.SubscriptionEnded_STOPPED
	SubscriptionEnded_SNAPSHOT           = raftpb.SubscriptionEnded_SNAPSHOT
	SubscriptionEnded_DISCONNECTED       = raftpb.SubscriptionEnded_DISCONNECTED
	SubscriptionEnded_TOO_LARGE          = raftpb.SubscriptionEnded_TOO_LARGE
)

// TransferLeadership_Purpose is the purpose in a [TransferLeadership]:
//
//   - PLACE: the target is meant to lead. Neither priorities nor balancing move it during its term.
//   - YIELD: the leader steps down, and any other voter may lead.
//   - BALANCE: the target leads fewer groups. The leader rejects the request if it was itself
//     chosen with PLACE, or if the target would be a worse leader.
type TransferLeadership_Purpose = raftpb.TransferLeadership_Purpose

// [raftpb.TransferLeadership_Purpose] describes these values.
const (
	TransferLeadership_PLACE   = raftpb.TransferLeadership_PLACE
	TransferLeadership_YIELD   = raftpb.TransferLeadership_YIELD
	TransferLeadership_BALANCE = raftpb.TransferLeadership_BALANCE
)

// ChangeMembers_Change is the change in a [ChangeMembers]:
//
//   - ADD adds a learner, which receives the log, but does not vote.
//   - PROMOTE makes a learner a voter, if it has caught up.
//   - DEMOTE makes a voter a learner.
//   - REMOVE removes a member, which may be the leader.
//   - REPLACE turns a member that has lost its storage into a learner with the new incarnation.
type ChangeMembers_Change = raftpb.ChangeMembers_Change

// [raftpb.ChangeMembers_Change] describes these values.
const (
	ChangeMembers_CHANGE_UNSPECIFIED = raftpb.ChangeMembers_CHANGE_UNSPECIFIED
	ChangeMembers_ADD                = raftpb.ChangeMembers_ADD
	ChangeMembers_PROMOTE            = raftpb.ChangeMembers_PROMOTE
	ChangeMembers_DEMOTE             = raftpb.ChangeMembers_DEMOTE
	ChangeMembers_REMOVE             = raftpb.ChangeMembers_REMOVE
	ChangeMembers_REPLACE            = raftpb.ChangeMembers_REPLACE
)

// Status_Role is the role in a [Status].
type Status_Role = raftpb.Status_Role

// [raftpb.Status_Role] describes these values.
const (
	Status_FOLLOWER      = raftpb.Status_FOLLOWER
	Status_PRE_CANDIDATE = raftpb.Status_PRE_CANDIDATE
	Status_CANDIDATE     = raftpb.Status_CANDIDATE
	Status_LEADER        = raftpb.Status_LEADER
)

// Problem_Kind is the code of a [Problem]. docs/operating/troubleshooting.md lists the remedy for
// each code.
type Problem_Kind = raftpb.Problem_Kind

// [raftpb.Problem_Kind] describes these values.
const (
	Problem_KIND_UNSPECIFIED     = raftpb.Problem_KIND_UNSPECIFIED
	Problem_STOPPED              = raftpb.Problem_STOPPED
	Problem_STALLED              = raftpb.Problem_STALLED
	Problem_NO_LEADER            = raftpb.Problem_NO_LEADER
	Problem_MACHINE_STALLED      = raftpb.Problem_MACHINE_STALLED
	Problem_MACHINE_BEHIND       = raftpb.Problem_MACHINE_BEHIND
	Problem_VOTER_SILENT         = raftpb.Problem_VOTER_SILENT
	Problem_QUEUE_NEARLY_FULL    = raftpb.Problem_QUEUE_NEARLY_FULL
	Problem_STORAGE_STALLED      = raftpb.Problem_STORAGE_STALLED
	Problem_DISK_NEARLY_FULL     = raftpb.Problem_DISK_NEARLY_FULL
	Problem_DISK_FULL            = raftpb.Problem_DISK_FULL
	Problem_FOUNDING             = raftpb.Problem_FOUNDING
	Problem_STORAGE_OUTDATED     = raftpb.Problem_STORAGE_OUTDATED
	Problem_GROUP_CONFLICT       = raftpb.Problem_GROUP_CONFLICT
	Problem_LONE_FOUNDER         = raftpb.Problem_LONE_FOUNDER
	Problem_ADDRESS_CHANGED      = raftpb.Problem_ADDRESS_CHANGED
	Problem_SNAPSHOT_FAILED      = raftpb.Problem_SNAPSHOT_FAILED
	Problem_SUPERSEDED           = raftpb.Problem_SUPERSEDED
	Problem_REPLICATION_STALLED  = raftpb.Problem_REPLICATION_STALLED
	Problem_REMOVED              = raftpb.Problem_REMOVED
	Problem_INCARNATION_REJECTED = raftpb.Problem_INCARNATION_REJECTED
	Problem_ENTRY_TOO_LARGE      = raftpb.Problem_ENTRY_TOO_LARGE
	Problem_OVERLOADED           = raftpb.Problem_OVERLOADED
	Problem_DIVERGED             = raftpb.Problem_DIVERGED
	Problem_TRANSPORT            = raftpb.Problem_TRANSPORT
	Problem_UPGRADING            = raftpb.Problem_UPGRADING
	Problem_CATCHING_UP          = raftpb.Problem_CATCHING_UP
	Problem_AWAITING_VOTE        = raftpb.Problem_AWAITING_VOTE
	Problem_CLOCK_SKEW           = raftpb.Problem_CLOCK_SKEW
	Problem_REPAIRED             = raftpb.Problem_REPAIRED
	Problem_SKIPPING             = raftpb.Problem_SKIPPING
	Problem_DRAINED              = raftpb.Problem_DRAINED
	Problem_DELETING             = raftpb.Problem_DELETING
	Problem_GRAINS_UNAVAILABLE   = raftpb.Problem_GRAINS_UNAVAILABLE
)

// MemberInfo_State is the leader's replication state for the member in a [MemberInfo]: probing its
// log, replicating entries, or sending a snapshot.
type MemberInfo_State = raftpb.MemberInfo_State

// [raftpb.MemberInfo_State] describes these values.
const (
	MemberInfo_STATE_UNSPECIFIED = raftpb.MemberInfo_STATE_UNSPECIFIED
	MemberInfo_PROBE             = raftpb.MemberInfo_PROBE
	MemberInfo_REPLICATE         = raftpb.MemberInfo_REPLICATE
	MemberInfo_SNAPSHOT          = raftpb.MemberInfo_SNAPSHOT
)

// MemberInfo_Contact reports in a [MemberInfo] whether the member is reachable.
type MemberInfo_Contact = raftpb.MemberInfo_Contact

// [raftpb.MemberInfo_Contact] describes these values.
const (
	MemberInfo_CONTACT_UNSPECIFIED = raftpb.MemberInfo_CONTACT_UNSPECIFIED
	MemberInfo_REACHABLE           = raftpb.MemberInfo_REACHABLE
	MemberInfo_UNREACHABLE         = raftpb.MemberInfo_UNREACHABLE
)
