package raftpb

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// These errors are the outcomes of a failed request. Each error of a request matches one of them.
var (
	// ErrNotApplied: the request has no effect, now or later. It is safe to send it again.
	ErrNotApplied = errors.New("raft: not applied")
	// ErrUnknown: the request may have had its effect, or may still have it. If you send it again
	// outside its session, it may be applied twice.
	ErrUnknown = errors.New("raft: outcome unknown")
)

// These errors are the reasons for a rejection. A [*RejectedError] matches the error that
// corresponds to its [Code].
var (
	// ErrNotLeader: the member is not the leader, and could not forward the request. A client tries
	// the other members.
	ErrNotLeader error = codeError(Code_NOT_LEADER)
	// ErrOverloaded: too many requests wait, in the member or in the client. Try again later.
	ErrOverloaded error = codeError(Code_OVERLOADED)
	// ErrTooLarge: the command is larger than Config.CommandBytesMax.
	ErrTooLarge error = codeError(Code_TOO_LARGE)
	// ErrTransferring: the leader is transferring its leadership. Try again.
	ErrTransferring error = codeError(Code_TRANSFERRING)
	// ErrChangeInProgress: another membership change, or an upgrade, is in progress. Try again.
	ErrChangeInProgress error = codeError(Code_CHANGE_IN_PROGRESS)
	// ErrFailedPrecondition: the state of the group does not allow the request.
	// RejectedError.Detail gives the reason.
	ErrFailedPrecondition error = codeError(Code_FAILED_PRECONDITION)
	// ErrSuperseded: another entry was committed in place of the command.
	ErrSuperseded error = codeError(Code_SUPERSEDED)
	// ErrDeadline: the request timed out in the member.
	ErrDeadline error = codeError(Code_DEADLINE)
	// ErrOutcomeCompacted: the member has received a snapshot that covers the command's index, and
	// does not know the command's outcome.
	ErrOutcomeCompacted error = codeError(Code_OUTCOME_COMPACTED)
	// ErrStopped: the member has stopped or failed, or there is no such actor.
	ErrStopped error = codeError(Code_STOPPED)
	// ErrInvalid: the request is invalid, or cannot be encoded. A retry fails, too.
	ErrInvalid error = codeError(Code_INVALID)
	// ErrQueryFailed: the state machine returned an error for the query.
	ErrQueryFailed error = codeError(Code_QUERY_FAILED)
	// ErrSessionExpired: the group has evicted the session. A client returns it only together with
	// [ErrUnknown]. Otherwise it opens a new session, and proposes the command there.
	ErrSessionExpired error = codeError(Code_SESSION_EXPIRED)
	// ErrUnreachable: the member cannot reach the leader, or the client cannot reach the member.
	ErrUnreachable error = codeError(Code_UNREACHABLE)
	// ErrDenied: the client's system may not send this request to the member's system.
	ErrDenied error = codeError(Code_DENIED)
	// ErrSkipped: the members have skipped the command, because Config.Skip lists it.
	ErrSkipped error = codeError(Code_SKIPPED)
	// ErrFenced: the command belongs to a leadership that has ended.
	ErrFenced error = codeError(Code_FENCED)
	// ErrNoSpace: the store lacks the space for further commands. Reads and deletions still work.
	ErrNoSpace error = codeError(Code_NO_SPACE)
)

// A codeError is a [Code] as a sentinel error, for use with errors.Is.
type codeError Code

func (r codeError) Error() string { return fmt.Sprintf("raft: %v", Code(r)) }

// RejectedError is a [Rejected] as an error. It matches [ErrNotApplied] or [ErrUnknown], and also
// the error for its code, such as [ErrNotLeader] for NOT_LEADER.
type RejectedError struct {
	Code    Code
	Outcome Outcome
	// Leader is the leader's ID, or zero. LeaderPID is its raft actor, or nil if that has no
	// address that this actor system can use. A leader with a PID may still be unreachable.
	Leader    node.ID
	LeaderPID *actor.PID
	// RetryAfter is the time to wait before the next attempt.
	RetryAfter time.Duration
	Detail     string
	// Reason and Failure are as in [Rejected].
	Reason  Rejected_Reason
	Failure *Failure
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("raft: rejected (%v, %v): %s", e.Code, e.Outcome, e.Detail)
}

// Is matches the error for the code and the error for the outcome. Every outcome other than
// NOT_APPLIED matches [ErrUnknown].
func (e *RejectedError) Is(target error) bool {
	if code, ok := target.(codeError); ok {
		return e.Code == Code(code)
	}
	return (target == ErrNotApplied && e.Outcome == Outcome_NOT_APPLIED) ||
		(target == ErrUnknown && e.Outcome != Outcome_NOT_APPLIED)
}

// Err returns the rejection as a [*RejectedError].
func (x *Rejected) Err() error {
	return &RejectedError{
		Code: x.Code, Outcome: x.Outcome, Leader: node.ID(x.Leader), LeaderPID: x.LeaderPid,
		Detail: x.Detail, Reason: x.Reason, Failure: x.Failure,
		RetryAfter: time.Duration(x.RetryAfterMs) * time.Millisecond,
	}
}
