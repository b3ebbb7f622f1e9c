package raftremote

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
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

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/protoremote"
	"example.com/raftactor/remote/internal/link"
)

// A portKind is one of the ways in which a sender with Proto.Actor's remoting reaches this system.
type portKind int

const (
	sharedPort   portKind = iota // remoting listens for both itself and the link
	membersPort                  // the link listens, and has a gateway for remoting
	remotingPort                 // remoting has a port of its own
)

// A filter checks the messages of one stream of Proto.Actor's remoting.
type filter struct {
	running  *running
	port     portKind
	from     string // the address
	identity Identity
	// denial is the reason why the sender must reach no member at all, or nil.
	denial error
	// hasWaitedInVain is true once remoting has failed to dial a sender in time. The stream then does
	// not wait for a connection for replies again, because the wait delays its other messages.
	hasWaitedInVain bool
	// hasEarlySender is true once the stream has seen a sender that was spawned before its remoting
	// started, and whose PID therefore has no address.
	hasEarlySender bool
	batch          batchState
}

// A batchState caches what the filter has found out about the current batch. Most messages in a
// batch are requests of one type to one member, and repeating the checks would cost as much as
// decoding the messages.
type batchState struct {
	// lastRequest is nil before the first request to a member. member is the receiver.
	lastRequest *remote.MessageEnvelope
	member      *actor.PID
	// replyAddress is an address that replies are known to reach, or empty.
	replyAddress string
	// hasKept reports that an earlier message of the batch was left for remoting to deliver. The
	// filter must then not deliver later messages itself, because they would overtake it.
	hasKept bool
}

// filterStream filters the messages of a stream, and recovers panics of Proto.Actor.
func (r *Remote) filterStream(
	server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler,
) (err error) {
	s := r.latest.Load()
	if s == nil {
		return ErrStopped
	}
	filtered := filteredStream{stream, &filter{running: s}}
	if s.gateway != nil {
		filtered.port = membersPort
	}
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
	defer filtered.Close()
	return handler(server, filtered)
}

type filteredStream struct {
	grpc.ServerStream
	*filter
}

// RecvMsg implements [grpc.ServerStream].
func (f filteredStream) RecvMsg(m any) error {
	if err := f.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if m, ok := m.(*remote.RemoteMessage); ok && m.GetMessageBatch() != nil {
		f.Apply(m.GetMessageBatch())
	}
	return nil
}

// Apply implements [protoremote.Filter].
func (f *filter) Apply(batch *remote.MessageBatch) {
	f.running = f.running.latest.Load() // the Remote may have been attached again
	kept := batch.Envelopes[:0]
	f.batch = batchState{}
	for _, e := range batch.Envelopes {
		if err := f.check(batch, e); err == nil {
			kept, f.batch.hasKept = append(kept, e), true
		} else if !errors.Is(err, errHandled) {
			f.running.transport.Warn("message dropped", f.from, err)
		}
	}
	batch.Envelopes = kept
}

// Close implements [protoremote.Filter].
func (f *filter) Close() { f.running.transport.Watches.RemoveAll(f) }

// check returns an error if a message must not be delivered.
func (f *filter) check(b *remote.MessageBatch, e *remote.MessageEnvelope) error {
	inRange := func(i int32, length int) bool { return i >= 0 && int(i) < length }
	if e == nil || !inRange(e.TypeId, len(b.TypeNames)) || !inRange(e.Target, len(b.Targets)) ||
		e.Sender < 0 || int(e.Sender) > len(b.Senders) {
		return errMalformedEnvelope
	}
	if last := f.batch.lastRequest; last != nil && last.TypeId == e.TypeId && last.Target == e.Target {
		return f.checkRequest(b, e)
	}
	name, target := protoreflect.FullName(b.TypeNames[e.TypeId]), protoremote.TargetOf(b, e)
	if target == nil {
		return errMalformedEnvelope
	}
	if isOfCluster(target.Id) && (name == "actor.Stop" || name == "actor.PoisonPill") {
		return fmt.Errorf("%s for %q: other systems must not stop that actor", name, target.Id)
	}
	if f.port == remotingPort &&
		(!isInternal(target.Id) || f.running.remotingPort.IsOfTransport(target.Id)) {
		return nil // the program decides who reaches these actors
	}
	kind, err := protoregistry.GlobalTypes.FindMessageByName(name)
	if err != nil && f.port == membersPort {
		return fmt.Errorf("%.100q is not a type of this program", name)
	} else if err != nil {
		return nil // package protoremote fails its call
	}
	if !delivery.IsLocal(f.running.system, target) { // never relay to another system
		target.Address = f.portAddress()
	}
	_, isSystem := kind.Zero().Interface().(actor.SystemMessage)
	_, isMember := link.ParseName(target.Id)
	_, isHub := link.ParseName(strings.TrimSuffix(target.Id, link.HubSuffix))
	switch {
	case isSystem && !isValidSystemMessage(name, e):
		return fmt.Errorf("malformed %s", name)
	case isMember && name.Parent() == link.MessagePackage:
		f.batch.lastRequest, f.batch.member = e, target
		return f.checkRequest(b, e)
	case f.denial != nil && link.IsOfMember(target.Id):
		return f.denial
	case link.IsOfMember(target.Id) && (name == "actor.Watch" || name == "actor.Unwatch"):
		return cmp.Or(f.watch(name, target, e.MessageData), errHandled)
	case isHub && !isMember && name == "actor.Terminated":
		return nil
	case isSystem && target.Id == "eventstream":
		return errHandled // members send these as pacing markers; they need no delivery
	case f.port == membersPort:
		return fmt.Errorf("%s for %.100q: this port only takes requests to members", name,
			target.Id)
	case delivery.IsToucher(target.Id) &&
		(name == "actor.Touched" || name == "actor.DeadLetterResponse"):
		return f.denial // the answer of a subscriber that names no credit
	case target.Id == transportName && f.running.cfg.TLS != nil && f.identity.System == "":
		return errors.New("the messages of package remoting speak for a member, so their sender " +
			"needs a member's certificate")
	case !isInternal(target.Id), target.Id == "activator" && name.Parent() == "remote":
		return nil
	case (f.running.cfg.Insecure || f.port == remotingPort) && clientNames.MatchString(target.Id) &&
		(name.Parent() == link.MessagePackage || name == "actor.Terminated"):
		return nil // a reply to a local client, from a member that only remoting reaches
	default:
		return fmt.Errorf("%s for %.100q: other systems must not send this to internal actors",
			name, target.Id)
	}
}

// portAddress returns the address by which remoting in other systems knows the port.
func (f *filter) portAddress() string {
	if f.port == membersPort {
		return f.running.address
	}
	return f.running.system.Address()
}

// transportName is the process of package remoting, which receives the messages between members.
const transportName = "raft-transport"

var errMalformedEnvelope = errors.New("malformed envelope")

// errHandled marks a valid message that remoting must not deliver.
var errHandled = errors.New("the filter has handled the message")

// watch adds or removes a watch on a raft actor. The watch ends with the stream.
func (f *filter) watch(name protoreflect.FullName, watched *actor.PID, data []byte) error {
	m := &actor.Watch{} // Unwatch has the same fields
	if err := proto.Unmarshal(data, m); err != nil {
		return err
	}
	if name == "actor.Watch" {
		own := cmp.Or(f.running.transport.ActorName(watched.Id), watched.Id)
		return f.running.transport.Watches.Add(f, m.Watcher, watched, own)
	}
	f.running.transport.Watches.Remove(f, m.Watcher, watched)
	return nil
}

// isValidSystemMessage reports whether a system message contains the PID that its type requires.
// Otherwise its receiver would panic.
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

var (
	// clientNames match the generated names of the actors and processes of clients.
	clientNames = regexp.MustCompile(`^raft-(client\$[\w~+]+|[a-z]+(\$[\w~+]+)?-[0-9a-f]{16})$`)
	// remoteNames match the names of the actors of this package, and of Proto.Actor's remoting.
	remoteNames = regexp.MustCompile(
		`^(raft-remote/(events|watches)/\$[\w~+]+|activator|EndpointSupervisor(/\$.*)?)$`)
)

// isOfCluster reports whether an actor is one of those that Proto.Cluster has in each process.
func isOfCluster(name string) bool { return name == "gossip" || name == "$pubsub-delivery" }

// isInternal reports whether an actor belongs to raftactor or to Proto.Actor's remoting.
func isInternal(name string) bool {
	if name == "activator" || strings.HasPrefix(name, "EndpointSupervisor") {
		return remoteNames.MatchString(name)
	}
	if !strings.HasPrefix(name, "raft-") { // spare the messages of grains the expressions
		return link.IsOfMember(name)
	}
	return clientNames.MatchString(name) || remoteNames.MatchString(name)
}
