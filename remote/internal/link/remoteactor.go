package link

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A remoteActor is the process of all raft actors of a peer. No method blocks.
type remoteActor struct{ peer *peer }

// SendUserMessage implements [actor.Process].
func (r remoteActor) SendUserMessage(pid *actor.PID, posted any) {
	p := r.peer
	_, message, sender := actor.UnwrapEnvelope(posted)
	request, isProto := message.(proto.Message)
	if !isProto {
		delivery.SendDeadLetter(p.t.cfg.Actors, pid, posted)
		return
	}
	if !request.ProtoReflect().IsValid() { // it would arrive as an empty request
		p.t.rejectNil(pid, posted)
		return
	}
	from := sender
	if subscriber := SubscriberOf(request); subscriber != nil {
		from, request = subscriber, withoutSubscriber(request) // the subscriber travels as the sender
	}
	m := &actorMessage{
		to: pid.Id, from: p.t.senderName(from), requestID: from.GetRequestId(), posted: posted,
		headers: encodeHeaders(delivery.HeadersOf(posted)),
	}
	if err := m.encode(request); err != nil {
		p.undelivered(m)
		return
	}
	isProbe := delivery.HeadersOf(posted)[delivery.ProbeHeader] != ""
	if isProbe != p.isProbed.Load() {
		p.isProbed.Store(isProbe)
	}
	p.recordSubscription(m, request, sender)
	p.send(m)
}

// SendSystemMessage implements [actor.Process]. Other systems can only watch a raft actor.
func (r remoteActor) SendSystemMessage(pid *actor.PID, message any) {
	m := &actorMessage{to: pid.Id, posted: message}
	switch message := message.(type) {
	case *actor.Watch:
		m.kind, m.from = watchMessage, message.Watcher.Id
		r.peer.addWatch(watch{m.from, m.to})
	case *actor.Unwatch:
		m.kind, m.from = unwatchMessage, message.Watcher.Id
		r.peer.removeWatch(watch{m.from, m.to})
	case *actor.Terminated:
		m.kind, m.from = terminatedMessage, message.Who.Id
		member, _, _ := parsePath(m.to)
		r.peer.forgetSubscriber(m.from, member)
	default:
		return
	}
	r.peer.send(m)
}

// Stop implements [actor.Process]. It does nothing: a raft actor is stopped in its own system.
func (remoteActor) Stop(*actor.PID) {}

func (p *peer) send(m *actorMessage) {
	if len(m.from) > nameBytesMax-tagBytes || len(m.to) > nameBytesMax ||
		!p.outbound[clientConn].send(m.item(), true) {
		p.undelivered(m)
	}
}

// undelivered reports that a message has certainly not reached its raft actor.
func (p *peer) undelivered(m *actorMessage) {
	t, target := p.t, actor.NewPID(p.address, m.to)
	switch {
	case m.kind == watchMessage:
		if p.removeWatch(watch{m.from, m.to}) {
			t.terminated(m.from, target, actor.TerminatedReason_AddressTerminated)
		}
	case m.kind == userMessage && m.from != "":
		cause := fmt.Sprintf("the actor system at %s cannot be reached: %v", p.address,
			p.outbound[clientConn].cause())
		for _, to := range p.takeReceivers(m.from, m.requestID) {
			t.replyUndelivered(to, target, raftpb.Code_UNREACHABLE, cause, nil)
		}
	case m.kind == userMessage:
		t.cfg.Publish(&actor.DeadLetterEvent{PID: target, Message: Undelivered{Type: m.name}})
	}
}

// replyUndelivered tells a sender that its request was not delivered. A raft.Client gets a
// rejection with the cause. An actor gets Proto.Actor's DeadLetterResponse, which has no field for
// a cause.
func (t *Transport) replyUndelivered(
	to, target *actor.PID, code raftpb.Code, cause string, failure *raftpb.Failure,
) {
	process, _ := delivery.Find(t.cfg.Actors, to)
	if _, isClient := process.(delivery.DirectProcess); isClient && cause != "" {
		rejected := NewRejected(nil, code, raftpb.Outcome_NOT_APPLIED, shorten(cause))
		rejected.Failure = failure
		t.cfg.Send(to, rejected)
	} else {
		t.cfg.Send(to, &actor.DeadLetterResponse{Target: target})
	}
}

// Undelivered appears in a DeadLetterEvent in place of a message that could not be delivered to
// another system. Type is the message's protobuf name.
type Undelivered struct{ Type string }

// receiveReply delivers a message from a raft actor to an actor in this system.
func (c *conn) receiveReply(m *actorMessage) {
	t, p := c.t, c.peer
	m.to = p.untag(m.to)
	switch {
	case m.to == "":
		t.metrics.drop(dropUnexpected, 1)
	case m.kind == undeliveredMessage: // no Target, because the system is reachable
		for _, to := range p.takeReceivers(m.to, m.requestID) {
			t.replyUndelivered(to, nil, raftpb.Code_STOPPED, string(m.data), failureIn(m))
		}
	case m.kind == terminatedMessage:
		p.endWatch(m.to, m.from)
	case m.kind == watchMessage, m.kind == unwatchMessage:
		p.watchSubscriber(m)
	case m.kind == userMessage:
		message, err := DecodeMessage(m.name, m.data)
		if err != nil {
			message = lostReply(message, raftpb.Code_INVALID, "decoding the reply: %v", err)
		}
		p.deliverReply(m.to, m.requestID, message, m.headers)
	}
}
