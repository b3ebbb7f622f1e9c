package link

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/async"
)

// A remoteActor is the process of all raft actors at an address. No method blocks.
type remoteActor struct {
	t       *Transport
	address string
}

// SendUserMessage implements [actor.Process].
func (r remoteActor) SendUserMessage(pid *actor.PID, posted any) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	request, isProto := message.(proto.Message)
	if named, ok := message.(interface{ GetSubscriber() *actor.PID }); ok &&
		named.GetSubscriber() != nil {
		sender = named.GetSubscriber() // the receiver knows it as the sender
		request = withoutSubscriber(request)
	}
	m := &actorMessage{to: pid.Id, from: r.t.senderName(sender), requestID: sender.GetRequestId()}
	if isProto {
		m.name, m.data = encodeMessage(request)
	}
	if m.name == "" {
		r.t.undelivered(r.address, m)
		return
	}
	r.send(m)
}

// SendSystemMessage implements [actor.Process]. Other systems can only watch a raft actor.
func (r remoteActor) SendSystemMessage(pid *actor.PID, message any) {
	m := &actorMessage{to: pid.Id}
	switch message := message.(type) {
	case *actor.Watch:
		m.kind, m.from = watchMessage, message.Watcher.Id
		r.t.peer(r.address).addWatch(watch{m.from, m.to})
	case *actor.Unwatch:
		m.kind, m.from = unwatchMessage, message.Watcher.Id
		r.t.peer(r.address).removeWatch(watch{m.from, m.to})
	case *actor.Terminated:
		m.kind, m.from = terminatedMessage, message.Who.Id
	default:
		return
	}
	r.send(m)
}

// Stop implements [actor.Process]. It does nothing: a raft actor is stopped in its own system.
func (remoteActor) Stop(*actor.PID) {}

func (r remoteActor) send(m *actorMessage) {
	if len(m.from) > nameBytesMax-tagBytes || len(m.to) > nameBytesMax ||
		!r.t.peer(r.address).outbound[clientConn].send(m.item(), true) {
		r.t.undelivered(r.address, m)
	}
}

func withoutSubscriber(m proto.Message) proto.Message {
	m = proto.Clone(m)
	if field := m.ProtoReflect().Descriptor().Fields().ByName("subscriber"); field != nil {
		m.ProtoReflect().Clear(field)
	}
	return m
}

// undelivered reports that a message has certainly not reached its raft actor.
func (t *Transport) undelivered(address string, m *actorMessage) {
	target := actor.NewPID(address, m.to)
	switch {
	case m.kind == watchMessage:
		if t.peer(address).removeWatch(watch{m.from, m.to}) {
			t.terminated(m.from, target, actor.TerminatedReason_AddressTerminated)
		}
	case m.kind == userMessage && m.from != "":
		t.replyUndelivered(t.localPID(m.from, m.requestID), target, "UNREACHABLE",
			fmt.Sprintf("the actor system at %s cannot be reached: %v", address,
				t.peer(address).outbound[clientConn].cause()))
	case m.kind == userMessage:
		t.cfg.Publish(&actor.DeadLetterEvent{PID: target, Message: Undelivered{Type: m.name}})
	}
}

// replyUndelivered sends a rejection with the cause to a client. An actor gets Proto.Actor's usual
// reply, which has no field for a cause.
func (t *Transport) replyUndelivered(to, target *actor.PID, code protoreflect.Name, cause string) {
	process, _ := t.cfg.Actors.ProcessRegistry.Get(to)
	if _, isClient := process.(async.DirectProcess); isClient && cause != "" {
		t.cfg.Send(to, NewRejected(nil, code, "NOT_APPLIED", shorten(cause)))
	} else {
		t.cfg.Send(to, &actor.DeadLetterResponse{Target: target})
	}
}

// Undelivered replaces a message to another system in the dead letters.
type Undelivered struct{ Type string }

// receiveReply delivers a message from a raft actor to an actor in this system.
func (c *conn) receiveReply(m *actorMessage) {
	t, from := c.t, actor.NewPID(c.peer.address, m.from)
	m.to = c.peer.untag(m.to)
	process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(m.to)
	switch {
	case m.to == "":
		t.metrics.drop(dropUnexpected, 1)
	case m.kind == undeliveredMessage: // without a target: the system can be reached
		t.replyUndelivered(t.localPID(m.to, m.requestID), nil, "STOPPED", string(m.data))
	case m.kind == terminatedMessage:
		c.peer.removeWatch(watch{m.to, m.from})
		t.terminated(m.to, from, actor.TerminatedReason_Stopped)
	case m.kind == watchMessage && exists:
		process.SendSystemMessage(t.localPID(m.to, 0), &actor.Watch{Watcher: from})
	case m.kind == watchMessage:
		remoteActor{t, c.peer.address}.SendSystemMessage(from,
			&actor.Terminated{Who: t.localPID(m.to, 0)})
	case m.kind == unwatchMessage && exists:
		process.SendSystemMessage(t.localPID(m.to, 0), &actor.Unwatch{Watcher: from})
	case m.kind == userMessage:
		if message, err := DecodeMessage(m.name, m.data); err == nil {
			t.cfg.Send(t.localPID(m.to, m.requestID), message)
		}
	}
}
