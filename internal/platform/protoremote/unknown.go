package protoremote

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// During a deployment, a newer program sends messages of types that an older one lacks. Remoting of
// 2024 then ends the process, and later versions end the stream, with all other messages in it.
// Such a message becomes a dead letter instead, which fails the sender's future.

// An UnknownReceiver is a process that fails a call itself if its message has an unknown type.
type UnknownReceiver interface {
	// ReceiveUnknown must not block. The envelope has no message, and reason names the type.
	ReceiveUnknown(envelope *actor.MessageEnvelope, reason string)
}

// divertUnknown takes the messages that remoting cannot decode away from their receivers.
func (s *inboundStream) divertUnknown(batch *remote.MessageBatch) {
	var suspects []int32
	for k, name := range batch.TypeNames {
		if kind := findType(name); kind == nil || isContainer(kind) {
			suspects = append(suspects, int32(k))
		}
	}
	if suspects == nil {
		return
	}
	batch.Envelopes = slices.DeleteFunc(batch.Envelopes, func(e *remote.MessageEnvelope) bool {
		// Only the serializer for protobuf looks the type up in this way.
		if e.SerializerId != 0 || !slices.Contains(suspects, e.TypeId) {
			return false
		}
		reason := describeUnknown(batch.TypeNames[e.TypeId], e.MessageData)
		return reason != "" && s.divert(batch, e, reason)
	})
}

// findType returns nil if the program lacks the type.
func findType(name string) protoreflect.MessageType {
	kind, _ := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(name))
	return kind
}

// isContainer reports whether messages of a type contain encoded messages, as the batches of a
// topic do.
func isContainer(kind protoreflect.MessageType) bool {
	_, ok := kind.Zero().Interface().(remote.RootSerialized)
	return ok
}

// describeUnknown returns why a message of a missing type or a container cannot be decoded, or "".
func describeUnknown(name string, data []byte) (reason string) {
	const remedy = "deploy a program that knows a type to all processes before any of them sends it"
	kind := findType(name)
	if kind == nil {
		return fmt.Sprintf("the receiving program lacks the type %.100q: %s", name, remedy)
	}
	reason = fmt.Sprintf("the receiving program lacks the type of a message in a %s: %s", name,
		remedy)
	defer func() { _ = recover() }() // remoting of 2024 dereferences the missing type
	container := kind.New().Interface()
	if proto.Unmarshal(data, container) != nil {
		return reason
	}
	if _, err := container.(remote.RootSerialized).Deserialize(); err != nil {
		return reason
	}
	return ""
}

// divert passes a message of an unknown type to its [UnknownReceiver], and reports true. Otherwise
// it leaves something for remoting to deliver: the known part of a container, or a dead letter.
func (s *inboundStream) divert(
	b *remote.MessageBatch, e *remote.MessageEnvelope, reason string,
) (isHandled bool) {
	target := TargetOf(b, e).Id
	s.warn("a message of an unknown type is dropped", "to", target, "error", reason)
	if s.port != nil && s.port.trim(b.TypeNames[e.TypeId], e) {
		return false
	}
	if s.port != nil {
		process, _ := s.port.system.ProcessRegistry.GetLocal(target)
		if receiver, ok := process.(UnknownReceiver); ok {
			receiver.ReceiveUnknown(&actor.MessageEnvelope{
				Header: e.MessageHeader.GetHeaderData(), Sender: SenderOf(b, e),
			}, reason)
			return true
		}
	}
	var replacement proto.Message = &actor.DeadLetterResponse{}
	if !strings.HasPrefix(target, "future") { // a future gets the reply itself, and fails
		replacement = wrapperspb.String(fmt.Sprintf("a message to %.100q: %s", target, reason))
		setTarget(b, e, "deadletter")
	}
	e.MessageData, _ = proto.Marshal(replacement) // %q has made the text valid UTF-8
	e.TypeId = int32(len(b.TypeNames))
	b.TypeNames = append(b.TypeNames, string(proto.MessageName(replacement)))
	return false
}

// trim applies Trim to a message of a type, and reports whether that has made it deliverable.
func (p *Port) trim(name string, e *remote.MessageEnvelope) bool {
	trim, kind := p.Trim.Load(), findType(name)
	if trim == nil || kind == nil {
		return false
	}
	container := kind.New().Interface()
	if proto.Unmarshal(e.MessageData, container) != nil || !(*trim)(container) {
		return false
	}
	e.MessageData, _ = proto.Marshal(container) // it has just been decoded
	return true
}

// warn logs a fault of the stream's peer, unless the port has just logged another. Where the
// library does not run, the system's logger is unknown.
func (s *inboundStream) warn(message string, args ...any) {
	if s.port == nil {
		return
	}
	s.port.warning.Do(func() {
		s.port.system.Logger().Warn(message, append(args, "from", s.from)...)
	})
}
