package driver

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/health"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// The intake takes requests from the mailbox to the dispatcher.
type intake struct {
	*core.Member
	inline     *inlineRequests
	validator  *validator
	admitted   *admittedRequests
	dispatcher *dispatcher
	health     *health.Monitor

	// unprocessed are the remaining requests of the turn.
	unprocessed []any
	// isClosing: the member accepts no further commands (closing.go).
	isClosing bool
	// hasPlainForwards is that of [keeper.Halted].
	hasPlainForwards bool
}

func (in *intake) handleRequests() {
	for len(in.unprocessed) > 0 {
		posted := in.unprocessed[0]
		in.unprocessed = in.unprocessed[1:]
		in.handleRequest(posted)
	}
}

// handleRequest admits and dispatches a request, or rejects it. It may have an envelope.
func (in *intake) handleRequest(posted any) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	if in.inline.handle(message, sender) {
		return // it arrived before Intercept was set
	}
	if _, ok := message.(*raftpb.GrantCredit); ok {
		return // the subscription has ended
	}
	c := in.decodeRequest(message, sender, async.HeadersOf(posted))
	if c == nil || c.Answered.Load() {
		return // its client has canceled it
	}
	if in.IsStopped() {
		c.Reject(in.System, reject.Stopped(c.Outcome()))
		return
	}
	if c.Kind == request.Propose && c.IsForwarded() && !c.IsIdempotent() {
		in.hasPlainForwards = true
	}
	if in.isClosing && c.Class() == request.Proposals {
		c.Reject(in.System, closingRejection(c))
		return
	}
	if m, ok := message.(*raftpb.ChangeMembers); ok {
		c.IsOfDeletion = deletesGroup(m)
	}
	if m, ok := message.(interface{ GetGroupId() uint64 }); ok &&
		m.GetGroupId() != 0 && m.GetGroupId() != in.health.Group().PublicID {
		c.Reject(in.System, reject.New(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED,
			"member %d belongs to another group of this name, or to none yet", in.Config.ID))
		return
	}
	if rejected := in.validator.validate(c); rejected != nil {
		c.Reject(in.System, rejected)
		return
	}
	if rejected := in.admitted.admit(c); rejected != nil {
		c.Reject(in.System, rejected)
		return
	}
	in.dispatcher.dispatch(c)
}

// decodeRequest decodes a request. It replies to an invalid one, and returns nil.
func (in *intake) decodeRequest(
	message any, sender *actor.PID, headers map[string]string,
) *request.Request {
	c, rejected := request.Decode(message, sender)
	if f, ok := message.(*request.Forward); ok && rejected != nil {
		in.Stats.RecordRejected(rejected.Code)
		f.OnReply(&request.Request{}, request.Reply{Rejected: rejected})
		return nil
	}
	if rejected != nil {
		if _, isRequest := message.(interface{ GetTimeoutMs() int64 }); isRequest && sender == nil {
			in.SendDeadLetter(message)
		}
		in.Stats.RecordRejected(rejected.Code)
		async.Send(in.System, sender, async.WithHeaders(rejected, headers))
		return nil
	}
	if c == nil {
		return nil
	}
	c.RecordReceived(&in.Stats)
	c.EchoHeaders(in.System, headers)
	if c.Sender == nil && c.Responder == nil {
		c.Responder = (*nilSender)(in.Member)
	}
	return c
}
