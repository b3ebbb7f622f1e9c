package driver

import (
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// A nilSender is the responder of requests without a sender. A rejected request becomes a dead
// letter if it had no effect, so that the application can notice it.
type nilSender core

func (s *nilSender) OnReply(c *request.Request, r request.Reply) {
	if r.Rejected != nil && r.Rejected.Outcome == raftpb.Outcome_NOT_APPLIED {
		(*core)(s).sendDeadLetter(c.ToMessage())
	}
}

func (c *core) sendDeadLetter(message any) {
	async.SendDeadLetter(c.system, c.self, message)
}
