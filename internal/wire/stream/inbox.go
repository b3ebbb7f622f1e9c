package stream

import (
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

const inboxName = "stream"

// IsReader reports whether the sender of a request is a [Reader], by its name.
func IsReader(name string) bool { return strings.HasPrefix(name, "raft-"+inboxName+"$") }

// An inbox is the sender of a reader's requests. The RequestId of its PID numbers them. Each reader
// has an inbox of its own, because the link is fair among senders.
type inbox chan reply

// A reply is a message to an inbox, or a *node.AddressUnreachable.
type reply struct {
	id      uint32
	message any
}

var _ delivery.DirectProcess = inbox(nil)

// register registers the inbox, which also learns of lost connections to an address, until remove.
func (in inbox) register(system *actor.ActorSystem, address string) (name string, remove func()) {
	name = delivery.RandomName(system, inboxName)
	pid, _ := system.ProcessRegistry.Add(in, name)
	notices := delivery.Notices(system)
	subscription := notices.Subscribe(func(event any) {
		if lost, ok := event.(*node.AddressUnreachable); ok && lost.Address == address {
			in.SendUserMessage(nil, lost)
		}
	})
	return name, func() {
		notices.Unsubscribe(subscription)
		system.ProcessRegistry.Remove(pid)
	}
}

// SendUserMessage implements [actor.Process]. A full inbox loses the message.
func (in inbox) SendUserMessage(to *actor.PID, message any) {
	select {
	case in <- reply{to.GetRequestId(), actor.UnwrapEnvelopeMessage(message)}:
	default:
	}
}

// IsDirect implements [delivery.DirectProcess].
func (inbox) IsDirect() {}

// SendSystemMessage does nothing: an inbox watches no actor.
func (inbox) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing: the reader removes its inbox.
func (inbox) Stop(*actor.PID) {}
