package reject

import (
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

// RetryAfterMs is the hint for conditions that end soon.
const RetryAfterMs = 10

// New returns a rejection with a formatted detail.
func New(code raftpb.Code, outcome raftpb.Outcome, format string, args ...any) *raftpb.Rejected {
	detail := strings.ToValidUTF8(fmt.Sprintf(format, args...), "\uFFFD")
	return &raftpb.Rejected{Code: code, Outcome: outcome, Detail: detail}
}

// ForNow returns a rejection with RetryAfterMs set, for a request that may succeed soon.
func ForNow(code raftpb.Code, outcome raftpb.Outcome, format string, args ...any) *raftpb.Rejected {
	rejected := New(code, outcome, format, args...)
	rejected.RetryAfterMs = RetryAfterMs
	return rejected
}

// Invalid returns the rejection of an invalid request.
func Invalid(format string, args ...any) *raftpb.Rejected {
	return New(raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED, format, args...)
}

// Overloaded returns the rejection of a request that exceeds a limit.
func Overloaded(detail string) *raftpb.Rejected {
	return ForNow(raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED, "%s; try again later", detail)
}

// These rejections are shared between requests, because an overload causes many of them.
var (
	MailboxFull = Overloaded("Config.RequestsMax or RequestBytesMax reached")
	PendingFull = Overloaded("Config.PendingMax or PendingBytesMax reached")
	LogFull     = Overloaded("Config.UncommittedBytesMax or UnappliedBytesMax reached, or " +
		"too many reads")
)

// Stopped returns the rejection by a member that has stopped.
func Stopped(outcome raftpb.Outcome) *raftpb.Rejected {
	return New(raftpb.Code_STOPPED, outcome, "the member has stopped; ask another one")
}

// Outvoted returns the rejection by a member whose state differs from the state of a majority.
func Outvoted(outcome raftpb.Outcome) *raftpb.Rejected {
	return ForNow(raftpb.Code_NOT_LEADER, outcome,
		"this member has another state than a majority of the voters; ask another member")
}

// TimedOut returns the rejection of a request whose deadline has passed.
func TimedOut(outcome raftpb.Outcome) *raftpb.Rejected {
	if outcome == raftpb.Outcome_UNKNOWN {
		return New(raftpb.Code_DEADLINE, outcome, "timed out; the request may still be applied")
	}
	return New(raftpb.Code_DEADLINE, outcome, "timed out")
}

// Unreachable returns the rejection of a request whose reply from the leader is lost.
func Unreachable() *raftpb.Rejected {
	return ForNow(raftpb.Code_UNREACHABLE, raftpb.Outcome_UNKNOWN,
		"lost the connection to the leader, which may have received the request")
}

// Undelivered returns the rejection of a request that no member has received. If target is nil,
// there is no such actor. Otherwise the client's actor system could not send the request, and
// target comes from the dead letter.
func Undelivered(member, target *actor.PID) *raftpb.Rejected {
	if target == nil {
		group, id, _ := strings.Cut(strings.TrimPrefix(member.Id, "raft/"), "/")
		return New(raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED,
			"no %s of group %q is running at %s",
			strings.TrimSuffix("member "+id, " 0"), group, member.Address)
	}
	return New(raftpb.Code_UNREACHABLE, raftpb.Outcome_NOT_APPLIED,
		"the actor system at %s cannot be reached", member.Address)
}

// WithTag returns the rejection with the tag of a request. It sets the tag in a copy, because
// several requests may share one rejection.
func WithTag(rejected *raftpb.Rejected, tag uint64) *raftpb.Rejected {
	if tag == 0 {
		return rejected
	}
	own := proto.Clone(rejected).(*raftpb.Rejected)
	own.Tag = tag
	return own
}

// IsTransient reports whether a rejection may be due to a change of the leader.
func IsTransient(rejected *raftpb.Rejected) bool {
	switch rejected.GetCode() {
	case raftpb.Code_NOT_LEADER, raftpb.Code_UNREACHABLE, raftpb.Code_TRANSFERRING,
		raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Code_STOPPED:
		return rejected.Outcome == raftpb.Outcome_NOT_APPLIED
	}
	return false
}
