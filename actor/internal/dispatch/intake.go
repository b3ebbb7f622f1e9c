package dispatch

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

func (d *Dispatcher) handleUnprocessed() {
	for len(d.unprocessed) > 0 {
		posted := d.unprocessed[0]
		d.unprocessed = d.unprocessed[1:]
		d.handleRequest(posted)
	}
}

// handleRequest admits and dispatches a request, or rejects it. posted is the message from the
// mailbox, which may be wrapped in an actor.MessageEnvelope.
func (d *Dispatcher) handleRequest(posted any) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	if d.inline.handle(message, sender) {
		return // the request arrived before the mailbox began to call HandleInline
	}
	if _, ok := message.(*raftpb.GrantCredit); ok {
		return // the subscription has ended
	}
	c := d.decodeRequest(message, sender, delivery.HeadersOf(posted))
	if c == nil || c.Answered.Load() {
		return // there is no valid request, or the client has canceled it
	}
	if c.Burst() != nil && !d.sealBurst(c) {
		for _, part := range c.Split() {
			d.handleRequest(part)
		}
		return
	}
	if d.member.IsStopped() {
		c.Reject(d.member.System, reject.Stopped(c.Outcome()))
		return
	}
	if c.Kind == request.Propose && c.IsForwarded() && !c.IsIdempotent() {
		d.hasPlainForwards = true
	}
	if d.isClosing && c.Class() == request.Proposals {
		c.Reject(d.member.System, closingRejection(c))
		return
	}
	if m, ok := message.(*raftpb.ChangeMembers); ok {
		if m.DeletesGroup {
			c.Purpose = request.ForDeletion
		}
	}
	if m, ok := message.(interface{ GetGroupId() uint64 }); ok &&
		m.GetGroupId() != 0 && m.GetGroupId() != d.health.Group().PublicID {
		c.Reject(d.member.System, reject.New(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED,
			"member %d belongs to another group of this name, or to none yet", d.member.Config.ID))
		return
	}
	d.admitAndDispatch(c)
}

func (d *Dispatcher) admitAndDispatch(c *request.Request) {
	if rejected := d.validate(c); rejected != nil {
		c.Reject(d.member.System, rejected)
		return
	}
	if rejected := d.admitted.admit(c); rejected != nil {
		c.Reject(d.member.System, rejected)
		return
	}
	d.dispatch(c)
}

// decodeRequest converts a message to a request. If the message is invalid, decodeRequest sends the
// rejection and returns nil.
func (d *Dispatcher) decodeRequest(
	message any, sender *actor.PID, headers map[string]string,
) *request.Request {
	c, rejected := request.Decode(d.member.System, message, sender)
	if f, ok := message.(*request.Forward); ok && rejected != nil {
		d.member.Stats.RecordRejected(rejected.Code)
		f.OnReply(&request.Request{}, request.Reply{Rejected: rejected})
		return nil
	}
	if rejected != nil {
		if _, isRequest := message.(interface{ GetTimeoutMs() int64 }); isRequest && sender == nil {
			d.member.SendDeadLetter(message)
		}
		d.member.Stats.RecordRejected(rejected.Code)
		delivery.Send(d.member.System, sender, delivery.WithHeaders(rejected, headers))
		return nil
	}
	if c == nil {
		return nil
	}
	c.RecordReceived(&d.member.Stats)
	c.EchoHeaders(d.member.System, headers)
	if c.Sender == nil && c.Responder == nil {
		c.Responder = (*nilSender)(d.member)
	}
	return c
}
