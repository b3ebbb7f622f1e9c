package raft

import (
	"example.com/raftactor/internal/client"
	"example.com/raftactor/raftpb"
)

// These errors are the outcomes of a failed request. Each error of a request matches one of them.
var (
	// ErrNotApplied: the request has no effect, now or later. It is safe to send it again.
	ErrNotApplied = raftpb.ErrNotApplied
	// ErrUnknown: the request may have had its effect, or may still have it. If you send it again
	// outside its session, it may be applied twice.
	ErrUnknown = raftpb.ErrUnknown
)

// These errors are the reasons for a rejection. A [*RejectedError] matches the error that
// corresponds to its [Code].
var (
	// ErrNotLeader: the member is not the leader, and could not forward the request. A client tries
	// the other members.
	ErrNotLeader = raftpb.ErrNotLeader
	// ErrOverloaded: too many requests wait, in the member or in the client. Try again later.
	ErrOverloaded = raftpb.ErrOverloaded
	// ErrTooLarge: the command is larger than Config.CommandBytesMax.
	ErrTooLarge = raftpb.ErrTooLarge
	// ErrTransferring: the leader is transferring its leadership. Try again.
	ErrTransferring = raftpb.ErrTransferring
	// ErrChangeInProgress: another membership change, or an upgrade, is in progress. Try again.
	ErrChangeInProgress = raftpb.ErrChangeInProgress
	// ErrFailedPrecondition: the state of the group does not allow the request.
	// RejectedError.Detail gives the reason.
	ErrFailedPrecondition = raftpb.ErrFailedPrecondition
	// ErrSuperseded: another entry was committed in place of the command.
	ErrSuperseded = raftpb.ErrSuperseded
	// ErrDeadline: the request timed out in the member.
	ErrDeadline = raftpb.ErrDeadline
	// ErrOutcomeCompacted: the member has received a snapshot that covers the command's index, and
	// does not know the command's outcome.
	ErrOutcomeCompacted = raftpb.ErrOutcomeCompacted
	// ErrStopped: the member has stopped or failed, or there is no such actor.
	ErrStopped = raftpb.ErrStopped
	// ErrInvalid: the request is invalid, or cannot be encoded. A retry fails, too.
	ErrInvalid = raftpb.ErrInvalid
	// ErrQueryFailed: the state machine returned an error for the query.
	ErrQueryFailed = raftpb.ErrQueryFailed
	// ErrSessionExpired: the group has evicted the session. A client returns it only together with
	// [ErrUnknown]. Otherwise it opens a new session, and proposes the command there.
	ErrSessionExpired = raftpb.ErrSessionExpired
	// ErrUnreachable: the member cannot reach the leader, or the client cannot reach the member.
	ErrUnreachable = raftpb.ErrUnreachable
	// ErrDenied: the client's system may not send this request to the member's system.
	ErrDenied = raftpb.ErrDenied
	// ErrSkipped: the members have skipped the command, because Config.Skip lists it.
	ErrSkipped = raftpb.ErrSkipped
	// ErrFenced: the command belongs to a leadership that has ended.
	ErrFenced = raftpb.ErrFenced
	// ErrNoSpace: the store lacks the space for further commands. Reads and deletions still work.
	ErrNoSpace = raftpb.ErrNoSpace
)

// ErrClosed: the client was closed.
var ErrClosed = client.ErrClosed

// RejectedError is a [Rejected] as an error. It matches [ErrNotApplied] or [ErrUnknown], and also
// the error for its code, such as [ErrOverloaded]. It is an alias of [raftpb.RejectedError], with
// these fields:
//
//   - Code, Outcome, Detail, Reason and Failure are as in [Rejected].
//   - Leader is the leader's ID, or zero. LeaderPID is its raft actor, or nil if that has no
//     address that this actor system can use. A leader with a PID may still be unreachable.
//   - RetryAfter is the time to wait before the next attempt.
type RejectedError = raftpb.RejectedError
