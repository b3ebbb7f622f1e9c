package raftremote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"example.com/raftactor/remote/internal/link"
)

type filteredStream struct {
	grpc.ServerStream
	running  *running
	from     string // the address
	identity Identity
}

// filterStream filters the messages of a stream, and recovers panics of Proto.Actor.
func (r *Remote) filterStream(
	server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler,
) (err error) {
	s := r.running.Load()
	if s == nil {
		return ErrStopped
	}
	filtered := &filteredStream{ServerStream: stream, running: s}
	defer func() {
		if p := recover(); p != nil {
			s.transport.Warn("remoting panicked because of a malformed message", filtered.from,
				fmt.Errorf("%v", p))
			err = status.Error(codes.InvalidArgument, "malformed message")
		}
	}()
	if p, ok := grpcpeer.FromContext(stream.Context()); ok {
		info, _ := p.AuthInfo.(authInfo)
		filtered.identity, filtered.from = info.identity, p.Addr.String()
	}
	defer s.transport.Watches.RemoveAll(filtered)
	return handler(server, filtered)
}

func rejectUnary(context.Context, any, *grpc.UnaryServerInfo, grpc.UnaryHandler) (any, error) {
	return nil, status.Error(codes.Unimplemented, "Proto.Actor does not implement this method")
}

// RecvMsg implements [grpc.ServerStream].
func (f *filteredStream) RecvMsg(m any) error {
	if err := f.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if m, ok := m.(*remote.RemoteMessage); ok && m.GetMessageBatch() != nil {
		batch := m.GetMessageBatch()
		kept := batch.Envelopes[:0]
		for _, e := range batch.Envelopes {
			if err := f.check(batch, e); err == nil {
				kept = append(kept, e)
			} else if !errors.Is(err, errHandled) {
				f.running.transport.Warn("message dropped", f.from, err)
			}
		}
		batch.Envelopes = kept
	}
	return nil
}

// check returns an error if a message must not be delivered.
func (f *filteredStream) check(b *remote.MessageBatch, e *remote.MessageEnvelope) error {
	inRange := func(i int32, length int) bool { return i >= 0 && int(i) < length }
	if e == nil || !inRange(e.TypeId, len(b.TypeNames)) || !inRange(e.Target, len(b.Targets)) ||
		b.Targets[e.Target] == nil || e.Sender < 0 || int(e.Sender) > len(b.Senders) {
		return errors.New("malformed envelope")
	}
	name, target := protoreflect.FullName(b.TypeNames[e.TypeId]), b.Targets[e.Target]
	kind, err := protoregistry.GlobalTypes.FindMessageByName(name)
	if err != nil {
		return fmt.Errorf("%.100q is not a type of this program", name)
	}
	target.Address = f.running.system.Address() // never another system, by way of this one
	_, isSystem := kind.Zero().Interface().(actor.SystemMessage)
	isRaft := strings.HasPrefix(target.Id, "raft/")
	switch {
	case isSystem && !isValidSystemMessage(name, e):
		return fmt.Errorf("malformed %s", name)
	case isRaft && (name == "actor.Watch" || name == "actor.Unwatch"):
		return cmp.Or(f.watch(name, target.Id, e.MessageData), errHandled)
	case !isInternal(target.Id), target.Id == "activator" && name.Parent() == "remote",
		isRaft && name == "actor.Terminated" && strings.HasSuffix(target.Id, "/subscriptions"):
		return nil
	case !isRaft || name.Parent() != "raftactor.v1":
		return fmt.Errorf("%s for %.100q: other systems must not send this to internal actors",
			name, target.Id)
	}
	return f.checkRequest(b, e)
}

// checkRequest returns an error if a raft actor must not get a request, and rejects it.
func (f *filteredStream) checkRequest(b *remote.MessageBatch, e *remote.MessageEnvelope) error {
	name, target := b.TypeNames[e.TypeId], b.Targets[e.Target]
	if e.SerializerId != 0 {
		return fmt.Errorf("%s is not encoded as protobuf", name)
	}
	message, err := link.DecodeRequest(name, e.MessageData)
	if err != nil {
		return err
	}
	named, ok := message.(interface{ GetSubscriber() *actor.PID })
	if ok && proto.Size(named.GetSubscriber()) > remotingPIDBytesMax ||
		e.Sender > 0 && proto.Size(b.Senders[e.Sender-1]) > remotingPIDBytesMax {
		return fmt.Errorf("%s has a PID of more than %d bytes", name, remotingPIDBytesMax)
	}
	err = f.running.transport.Check(f.identity, target.Id, message)
	if err == nil && isAdministrative(message) {
		err = fmt.Errorf("%s is not accepted from Proto.Actor's remoting: use a Client", name)
	}
	if err != nil && e.Sender > 0 {
		sender := proto.Clone(b.Senders[e.Sender-1]).(*actor.PID)
		sender.RequestId = e.SenderRequestId
		f.running.send(sender, link.NewRejected(message, "DENIED", "NOT_APPLIED", err.Error()))
	}
	return err
}

// errHandled marks a valid message that needs no delivery.
var errHandled = errors.New("the filter has handled the message")

// watch adds or removes a watch on a raft actor. The watch ends with the stream.
func (f *filteredStream) watch(name protoreflect.FullName, watched string, data []byte) error {
	m := &actor.Watch{} // Unwatch has the same fields
	if err := proto.Unmarshal(data, m); err != nil {
		return err
	}
	if name == "actor.Watch" {
		return f.running.transport.Watches.Add(f, m.Watcher, watched)
	}
	f.running.transport.Watches.Remove(f, m.Watcher, watched)
	return nil
}

// isValidSystemMessage reports whether a system message names an actor, if it has to. Otherwise its
// receiver would panic.
func isValidSystemMessage(name protoreflect.FullName, e *remote.MessageEnvelope) bool {
	watch, terminated := &actor.Watch{}, &actor.Terminated{}
	switch name {
	case "actor.Watch", "actor.Unwatch": // with the same fields
		return e.SerializerId == 0 && proto.Unmarshal(e.MessageData, watch) == nil &&
			watch.Watcher != nil
	case "actor.Terminated":
		return e.SerializerId == 0 && proto.Unmarshal(e.MessageData, terminated) == nil &&
			terminated.Who != nil
	default:
		return true
	}
}

// isInternal reports whether an actor belongs to raftactor or Proto.Actor.
func isInternal(name string) bool {
	for _, prefix := range []string{
		"raft/", "raft-", "activator", "Endpoint", "eventstream",
		"deadletter",
	} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}
