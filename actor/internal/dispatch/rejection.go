package dispatch

import (
	"errors"
	"strings"

	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A rejecter converts the node's errors to rejections.
type rejecter struct {
	*core.Member
	addresses *peers.AddressBook
	belonging *belonging.Tracker
}

// rejection converts an error of the node to the rejection that the sender receives.
func (r *rejecter) rejection(err error) *raftpb.Rejected {
	rejected := reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED, "%s",
		strings.TrimPrefix(err.Error(), "node: "))
	var notLeader *node.NotLeaderError
	var transfer *node.TransferError
	switch {
	case errors.As(err, &notLeader):
		rejected.Code = raftpb.Code_NOT_LEADER
		rejected.Leader = uint64(notLeader.Leader)
		if notLeader.Leader != node.None {
			rejected.LeaderPid = r.addresses.PIDAt(notLeader.Leader,
				r.addresses.AddressOf(notLeader.Leader))
			break
		}
		rejected.RetryAfterMs = reject.RetryAfterMs
		if reason := r.exclusionReason(); reason != "" {
			rejected.Detail = reason + "; ask another member"
		} else {
			r.nameMissingFounders(rejected)
		}
	case errors.Is(err, node.ErrNotFounded):
		rejected.Code, rejected.RetryAfterMs = raftpb.Code_NOT_LEADER, reject.RetryAfterMs
		r.nameMissingFounders(rejected)
	case errors.Is(err, node.ErrNotMember):
		rejected.Reason = raftpb.Rejected_NOT_A_MEMBER
	case errors.Is(err, node.ErrPlaced):
		rejected.Reason = raftpb.Rejected_LEADER_PLACED
	case errors.Is(err, node.ErrOutranked):
		rejected.Reason = raftpb.Rejected_TARGET_OUTRANKED
	case errors.As(err, &transfer) && transfer.OutcomeUnknown:
		rejected.Code, rejected.Outcome = raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN
	case errors.Is(err, node.ErrOverloaded):
		return reject.LogFull
	case errors.Is(err, node.ErrCommandTooLarge):
		rejected.Code = raftpb.Code_TOO_LARGE
	case errors.Is(err, node.ErrTransferring):
		rejected.Code, rejected.RetryAfterMs = raftpb.Code_TRANSFERRING, reject.RetryAfterMs
	case errors.Is(err, node.ErrChangeInProgress), errors.Is(err, node.ErrNotReady),
		errors.Is(err, node.ErrNoContact):
		rejected.Code, rejected.RetryAfterMs = raftpb.Code_CHANGE_IN_PROGRESS, reject.RetryAfterMs
	}
	return rejected
}

// nameMissingFounders makes a rejection name the initial members (founders) that the group's
// bootstrap is still waiting for, if there are any.
func (r *rejecter) nameMissingFounders(rejected *raftpb.Rejected) {
	if detail := r.belonging.DescribeMissingFounders(); detail != "" {
		rejected.Reason, rejected.Detail = raftpb.Rejected_NOT_FOUNDED, detail
	}
}

// notLeader returns the rejection of a request that only the leader can execute.
func (r *rejecter) notLeader() *raftpb.Rejected {
	return r.rejection(&node.NotLeaderError{Leader: r.Node.Leader(), Term: r.Node.Term()})
}

// exclusionReason returns the reason why the member does not belong to the group, or "".
func (r *rejecter) exclusionReason() string {
	for _, problem := range r.Problems.All() {
		if problem.Kind == raftpb.Problem_REMOVED ||
			problem.Kind == raftpb.Problem_INCARNATION_REJECTED {
			return problem.Detail
		}
	}
	return ""
}
