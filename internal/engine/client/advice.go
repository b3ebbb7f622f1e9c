package client

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/raftpb"
)

// A request without a majority goes round all members, and its last rejection is often that of a
// member that is down. A member that runs knows more about the cause, so the error has its report.

// adviceAgeMax limits the age of that report. A client without a leader asks for one every second.
const adviceAgeMax = 3 * time.Second

// isSilence reports whether an attempt has found no member, or has got no answer.
func isSilence(r *raftpb.Rejected) bool {
	return r.Code == raftpb.Code_UNREACHABLE || r.Code == raftpb.Code_STOPPED ||
		r.Code == raftpb.Code_DEADLINE
}

// knowsBetterThan reports whether a local query keeps its last rejection, in which a member has
// named why it shows no state, because the next member is only silent.
func (o *clientRequest) knowsBetterThan(next *raftpb.Rejected) bool {
	return o.first.AllowStale && isSilence(next) && !o.attempt.to.isLocal &&
		o.lastRejection.GetCode() == raftpb.Code_NOT_LEADER
}

// adviceOnSilence returns the end of the text of an error whose last rejection is a silence.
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

// leaderlessMember returns a member that has lately reported that it has no leader, with the detail
// of that problem. It returns nil if there is none.
func (c *Client) leaderlessMember() (member *actor.PID, problem string) {
	for _, member := range c.table.members() {
		r := c.table.row(member)
		if r.report.noLeader != "" && time.Since(r.answeredAt) < adviceAgeMax {
			return member, r.report.noLeader
		}
	}
	return nil, ""
}
