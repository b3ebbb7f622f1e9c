package client

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/raftpb"
)

// While the group has no majority, a request tries all members in turn, and its last rejection
// often comes from a member that is down. A running member knows more about the cause, so the error
// includes that member's report.

// adviceAgeMax is the maximum age of a member's report that an error may quote. A client without a
// leader asks for a new report every second.
const adviceAgeMax = 3 * time.Second

// isSilence reports whether an attempt has found no member, or has got no answer.
func isSilence(r *raftpb.Rejected) bool {
	return r.Code == raftpb.Code_UNREACHABLE || r.Code == raftpb.Code_STOPPED ||
		r.Code == raftpb.Code_DEADLINE
}

// keepsLastRejection reports whether a query with AllowStale keeps its last rejection instead of
// next. It does if a member has explained why it cannot serve its state, and next only means that a
// remote member is silent.
func (o *clientRequest) keepsLastRejection(next *raftpb.Rejected) bool {
	return o.first.AllowStale && isSilence(next) && !o.attempt.to.isLocal &&
		o.lastRejection.GetCode() == raftpb.Code_NOT_LEADER
}

// adviceOnSilence returns a hint about the cause, or "". It is appended to the error of a request
// whose last attempt reached no member, or got no answer.
func (c *Client) adviceOnSilence(last *raftpb.Rejected) string {
	if member, problem := c.leaderlessMember(); member != nil {
		return "; " + c.resolve(member).name() + " last reported: " + problem
	}
	if last.Code == raftpb.Code_UNREACHABLE && c.groupID.Load() != 0 && !c.route.Load().isLocal &&
		!slices.ContainsFunc(c.table.members(), c.isRunningHere) {
		// A process closes its port with its last group, and then cannot report a deletion.
		return "; if no process of the group answers, the group may have been deleted, or have " +
			"moved to other addresses"
	}
	return ""
}

// leaderlessMember returns a member that has recently reported that it has no leader, with the
// detail of that problem. It returns nil if there is none.
func (c *Client) leaderlessMember() (member *actor.PID, problem string) {
	for _, member := range c.table.members() {
		r := c.table.row(member)
		if r.report.noLeader != "" && time.Since(r.answeredAt) < adviceAgeMax {
			return member, r.report.noLeader
		}
	}
	return nil, ""
}
