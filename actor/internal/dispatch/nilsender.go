package dispatch

import (
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// A nilSender is the responder of requests without a sender. A rejected request becomes a dead
// letter if it had no effect, so that the application can notice it.
type nilSender core.Member

// OnReply implements [request.Responder].
func (s *nilSender) OnReply(c *request.Request, r request.Reply) {
	if r.Rejected != nil && r.Rejected.Outcome == raftpb.Outcome_NOT_APPLIED {
		(*core.Member)(s).SendDeadLetter(c.ToMessage())
	}
}
