package raft

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// Outcomes. The error of a request matches one of them.
var (
	// ErrNotApplied: the request has no effect, now or later. It is safe to send it again.
	ErrNotApplied = errors.New("raft: not applied")
	// ErrUnknown: the request may have had its effect, or may still have it. To send it again,
	// other than in its session, may apply it twice.
	ErrUnknown = errors.New("raft: outcome unknown")
)

// Reasons. A [*RejectedError] matches the one of its [Code].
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
	// ErrFailedPrecondition: the state of the group does not allow the request. The detail has the
	// reason.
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
	// ErrInvalid: the request is invalid.
	ErrInvalid error = codeError(Code_INVALID)
	// ErrQueryFailed: the machine returned an error for the query.
	ErrQueryFailed error = codeError(Code_QUERY_FAILED)
	// ErrSessionExpired: the group has evicted the session. A client returns it only together with
	// [ErrUnknown]. Otherwise it opens a new session, and proposes the command there.
	ErrSessionExpired error = codeError(Code_SESSION_EXPIRED)
	// ErrUnreachable: the member cannot reach the leader, or the client cannot reach the member.
	ErrUnreachable error = codeError(Code_UNREACHABLE)
	// ErrDenied: the client's system may not send this request to the member's system.
	ErrDenied error = codeError(Code_DENIED)
)

// ErrClosed: the client was closed.
var ErrClosed = errors.New("raft: the client is closed")

// A codeError is a code as an error to compare with.
type codeError Code

func (r codeError) Error() string { return fmt.Sprintf("raft: %v", Code(r)) }

// RejectedError is a [Rejected] as an error. It matches [ErrNotApplied] or [ErrUnknown], and the
// reason of its code: for example [ErrNotLeader] for NOT_LEADER.
type RejectedError struct {
	Code    Code
	Outcome Outcome
	// Leader is the leader, or zero. LeaderPID is its raft actor, or nil if there is no way to it
	// from here.
	Leader    ID
	LeaderPID *actor.PID
	// RetryAfter is the time to wait before the next attempt.
	RetryAfter time.Duration
	Detail     string
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("raft: rejected (%v, %v): %s", e.Code, e.Outcome, e.Detail)
}

// Is compares the code and the outcome. An unknown outcome counts as [ErrUnknown].
func (e *RejectedError) Is(target error) bool {
	if code, ok := target.(codeError); ok {
		return e.Code == Code(code)
	}
	return (target == ErrNotApplied && e.Outcome == Outcome_NOT_APPLIED) ||
		(target == ErrUnknown && e.Outcome != Outcome_NOT_APPLIED)
}

// Err returns the rejection as a [*RejectedError].
func (x *Rejected) Err() error { return x.err() }

func (x *Rejected) err() *RejectedError {
	return &RejectedError{
		Code: x.Code, Outcome: x.Outcome, Leader: ID(x.Leader), LeaderPID: x.LeaderPid,
		Detail:     x.Detail,
		RetryAfter: time.Duration(x.RetryAfterMs) * time.Millisecond,
	}
}

// retryAfterMs is the hint for conditions that end soon.
const retryAfterMs = 10

func newRejected(code Code, outcome Outcome, format string, args ...any) *Rejected {
	return &Rejected{Code: code, Outcome: outcome, Detail: fmt.Sprintf(format, args...)}
}

// newRejectedForNow returns the rejection of a request that can succeed soon.
func newRejectedForNow(code Code, outcome Outcome, format string, args ...any) *Rejected {
	rejected := newRejected(code, outcome, format, args...)
	rejected.RetryAfterMs = retryAfterMs
	return rejected
}

func rejectInvalid(format string, args ...any) *Rejected {
	return newRejected(Code_INVALID, Outcome_NOT_APPLIED, format, args...)
}

func rejectOverloaded(detail string) *Rejected {
	return newRejectedForNow(Code_OVERLOADED, Outcome_NOT_APPLIED, "%s; try again later", detail)
}

// Rejections that are shared, because they may be many.
var (
	mailboxFull = rejectOverloaded("Config.RequestsMax or RequestBytesMax reached")
	pendingFull = rejectOverloaded("Config.PendingMax or PendingBytesMax reached")
	logFull     = rejectOverloaded("Config.UncommittedBytesMax or UnappliedBytesMax reached, or " +
		"too many reads")
)

func rejectStopped(outcome Outcome) *Rejected {
	return newRejected(Code_STOPPED, outcome, "the member has stopped; ask another one")
}

func rejectTimedOut(outcome Outcome) *Rejected {
	if outcome == Outcome_UNKNOWN {
		return newRejected(Code_DEADLINE, outcome, "timed out; the request may still be applied")
	}
	return newRejected(Code_DEADLINE, outcome, "timed out")
}

func rejectUnreachable() *Rejected {
	return newRejectedForNow(Code_UNREACHABLE, Outcome_UNKNOWN,
		"lost the connection to the leader, which may have received the request")
}

// detailOf returns the text of an error of the machine, fit for a protobuf message.
func detailOf(err error) string { return strings.ToValidUTF8(fmt.Sprint(err), "\uFFFD") }

// rejectUndelivered is the rejection of a request that no member has received: there is no such
// actor, or the client's actor system could not send the request. Then the dead letter has a
// target.
func rejectUndelivered(member, target *actor.PID) *Rejected {
	if target == nil {
		group, id, _ := strings.Cut(strings.TrimPrefix(member.Id, "raft/"), "/")
		return newRejected(Code_STOPPED, Outcome_NOT_APPLIED, "no %s of group %q is running at %s",
			strings.TrimSuffix("member "+id, " 0"), group, member.Address)
	}
	return newRejected(Code_UNREACHABLE, Outcome_NOT_APPLIED,
		"the actor system at %s cannot be reached", member.Address)
}
