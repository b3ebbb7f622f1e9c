package remoting

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/remote/remoting/internal/wire"
)

const (
	processName = "raft-transport"
	version     = 1 // a peer drops the packets of any other version
	packetType  = "type.googleapis.com/raftactor.remoting.v1.Packet"
	// packetBytesMax limits a received packet. It is above packetBytes, so that a later release can
	// send larger packets.
	packetBytesMax = 1 << 20
)

// A process receives the messages to the transport's PID, on remoting's goroutine. An actor's
// mailbox would add another unbounded queue.
type process struct{ t *Transport }

// registerProcess registers the transport's process, and reports whether the name was free. The
// process of a stopped transport stays until it is replaced, because Proto.Actor would log late
// packets as dead letters, with their commands.
func (t *Transport) registerProcess() bool {
	registry := t.system.ProcessRegistry
	found, _ := registry.GetLocal(processName)
	if old, ok := found.(process); ok && old.t.running.Err() != nil {
		registry.Remove(t.self)
	}
	_, isAdded := registry.Add(process{t}, processName)
	return isAdded
}

// SendUserMessage implements [actor.Process].
func (p process) SendUserMessage(_ *actor.PID, message any) {
	err := p.receive(actor.UnwrapEnvelopeMessage(message))
	if err != nil && p.t.running.Err() == nil {
		p.t.warnOfDrop(err)
	}
}

// SendSystemMessage implements [actor.Process]. It answers the message of newHello.
func (p process) SendSystemMessage(_ *actor.PID, message any) {
	if hello, ok := message.(*actor.Unwatch); ok && hello.GetWatcher().GetId() == processName {
		if sender := p.t.peer(hello.Watcher.Address); sender != nil {
			sender.onHello()
		}
	}
}

// Stop implements [actor.Process]. It does nothing.
func (process) Stop(*actor.PID) {}

func (p process) receive(message any) error {
	wrapped, _ := message.(*anypb.Any)
	if wrapped.GetTypeUrl() != packetType {
		return fmt.Errorf("got a %T, want a packet: send requests to a member's PID", message)
	}
	if len(wrapped.Value) > packetBytesMax {
		return fmt.Errorf("packet of %d bytes, want at most %d", len(wrapped.Value), packetBytesMax)
	}
	packet := new(wire.Packet)
	if err := proto.Unmarshal(wrapped.Value, packet); err != nil {
		return fmt.Errorf("malformed packet: %w", err)
	}
	if packet.Version != version {
		return fmt.Errorf("packet from %.300q has version %d, want %d: upgrade the older process",
			packet.From, packet.Version, version)
	}
	sender := p.t.peer(packet.From)
	if sender == nil {
		return fmt.Errorf("packet from %.300q: invalid address, or more than %d peers",
			packet.From, peersMax)
	}
	if err := sender.receive(packet); err != nil {
		return fmt.Errorf("packet from %q: %w", packet.From, err)
	}
	return nil
}

// newHello returns the message that asks a peer to reply with a packet. It is a system message,
// because remoting delivers those by name alone. If the address were spelled differently from the
// receiver's own, the receiver would forward an ordinary message to itself forever. The type is
// Unwatch, because that has no effect on any other receiver.
func (t *Transport) newHello() proto.Message { return &actor.Unwatch{Watcher: t.self} }

// wrap gives a packet a type that every program with gRPC knows. An unknown type would crash the
// receiver, for example after its rollback to a version without this package.
func wrap(packet *wire.Packet) proto.Message {
	data, _ := proto.Marshal(packet) // only invalid UTF-8 fails, which remoting rejects, too
	return &anypb.Any{TypeUrl: packetType, Value: data}
}

// A trackedMessage reports when it leaves remoting's queue, which is when remoting encodes it.
type trackedMessage struct {
	message  proto.Message
	onEncode func()
}

// ProtoReflect implements [proto.Message].
func (m *trackedMessage) ProtoReflect() protoreflect.Message {
	m.onEncode()
	return m.message.ProtoReflect()
}

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*trackedMessage) IgnoreDeadLetterLogging() {}
