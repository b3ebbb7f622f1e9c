package request

import (
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/raftpb"
)

// RecordReceived records that a member has received the request.
func (c *Request) RecordReceived(member *stats.Member) {
	if c.member = member; member.Sample() {
		c.Admitted = stats.Now()
	}
}

// RecordAnswered records the reply at the member that has received the request.
func (c *Request) RecordAnswered(r Reply) {
	switch {
	case c.Burst() != nil: // each command is recorded with its own reply
	case c.Batch() != nil && r.Rejected != nil && r.Rejected.Code != raftpb.Code_DEADLINE:
		// Each query is sent again in its own request, and is counted then.
	case r.Rejected != nil:
		for range c.calls() {
			c.member.RecordRejected(r.Rejected.Code)
		}
	case c.Kind == Propose && c.Admitted != 0:
		c.member.RecordProposal(c.Admitted)
	}
}
