package client

import (
	"example.com/raftactor/raftpb"
)

// While the group has no majority, a request tries all members in turn, and its last rejection
// often comes from a member that is down. A running member knows more about the cause, so the error
// includes that member's report.

// isSilence reports whether an attempt has found no member, or has got no answer.
func isSilence(r *raftpb.Rejected) bool {
	return r.Code == raftpb.Code_UNREACHABLE || r.Code == raftpb.Code_STOPPED ||
		r.Code == raftpb.Code_DEADLINE
}

// keepsLastRejection reports whether a query with AllowStale keeps its last rejection instead of
// next. It does if a member has explained why it cannot serve its state, and next only means that a
// remote member is silent.
func (o *clientRequest) keepsLastRejection(next *raftpb.Rejected) bool {
	return o.first.AllowStale && isSilence(next) && !o.attempt.to.IsLocal &&
		o.lastRejection.GetCode() == raftpb.Code_NOT_LEADER
}

// adviceOnSilence returns a hint about the cause, or "". It is appended to the error of a request
// whose last attempt reached no member, or got no answer.
func (c *Client) adviceOnSilence(last *raftpb.Rejected) string {
	if member, problem := c.router.Leaderless(); member != nil {
		return "; " + c.router.Resolve(member).Name() + " last reported: " + problem
	}
	if last.Code == raftpb.Code_UNREACHABLE && c.router.Group() != 0 && !c.router.Route().IsLocal &&
		!c.router.HasLocalMember() {
		// A process closes its port with its last group, and then cannot report a deletion.
		return "; if no process of the group answers, the group may have been deleted, or have " +
			"moved to other addresses"
	}
	return ""
}
