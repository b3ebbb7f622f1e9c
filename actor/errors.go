package raft

import (
	"errors"
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/raftpb"
)

// Outcomes. The error of a request matches one of them.
var (
	// ErrNotApplied: the request has no effect, now or later. It is safe to send it again.
	ErrNotApplied = raftpb.ErrNotApplied
	// ErrUnknown: the request may have had its effect, or may still have it. To send it again,
	// other than in its session, may apply it twice.
	ErrUnknown = raftpb.ErrUnknown
)

// Reasons. A [*RejectedError] matches the one of its [Code].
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
	// ErrFailedPrecondition: the state of the group does not allow the request. The detail has the
	// reason.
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
	// ErrInvalid: the request is invalid.
	ErrInvalid = raftpb.ErrInvalid
	// ErrQueryFailed: the machine returned an error for the query.
	ErrQueryFailed = raftpb.ErrQueryFailed
	// ErrSessionExpired: the group has evicted the session. A client returns it only together with
	// [ErrUnknown]. Otherwise it opens a new session, and proposes the command there.
	ErrSessionExpired = raftpb.ErrSessionExpired
	// ErrUnreachable: the member cannot reach the leader, or the client cannot reach the member.
	ErrUnreachable = raftpb.ErrUnreachable
	// ErrDenied: the client's system may not send this request to the member's system.
	ErrDenied = raftpb.ErrDenied
)

// ErrClosed: the client was closed.
var ErrClosed = errors.New("raft: the client is closed")

// RejectedError is a [Rejected] as an error. It matches [ErrNotApplied] or [ErrUnknown], and the
// reason of its code. [raftpb.RejectedError] has its fields.
type RejectedError = raftpb.RejectedError

// retryAfterMs is the hint for conditions that end soon.
const retryAfterMs = 10

func newRejected(code Code, outcome Outcome, format string, args ...any) *Rejected {
	detail := strings.ToValidUTF8(fmt.Sprintf(format, args...), "\uFFFD")
	return &Rejected{Code: code, Outcome: outcome, Detail: detail}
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

// textBytesMax limits a text in a status, which has up to 64 log records.
const textBytesMax = 8 << 10

// wireText returns a text as a status can carry it: valid UTF-8 of a limited size.
func wireText(text string) string {
	if len(text) > textBytesMax {
		text = text[:textBytesMax] + "..."
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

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
