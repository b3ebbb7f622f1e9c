package raftremote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"example.com/raftactor/remote/internal/link"
)

// Options returns the options with which Proto.Actor's remoting shares its port with the Remote:
// the certificates, and a filter. Without the filter, a malformed frame ends the process, and
// anyone may stop raft actors. Options for gRPC's servers and clients that follow these replace
// them.
func (r *Remote) Options() []remote.ConfigOption {
	client := insecure.NewCredentials()
	if r.cfg.TLS != nil {
		client = grpcCredentials{client, r}
	}
	options := []remote.ConfigOption{
		remote.WithServerOptions(
			grpc.Creds(grpcCredentials{insecure.NewCredentials(), r}),
			grpc.ForceServerCodecV2(remotingCodec{}),
			grpc.StreamInterceptor(r.filterStream),
			grpc.UnaryInterceptor(rejectUnary),
			grpc.MaxRecvMsgSize(remotingFrameBytesMax),
			grpc.MaxConcurrentStreams(remotingStreamsMax),
			grpc.MaxHeaderListSize(remotingHeaderBytesMax),
			grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: remotingIdleMax}),
		),
		remote.WithDialOptions(grpc.WithTransportCredentials(client)),
	}
	if r.cfg.Advertise != "" {
		options = append(options, remote.WithAdvertisedHost(r.cfg.Advertise))
	}
	return options
}

const (
	// remotingIdleMax is the time after which a connection without a stream is closed. Remoting
	// opens one at once.
	remotingIdleMax = 10 * time.Second
	// remotingFrameBytesMax limits the frames of Proto.Actor's remoting, and remotingPartsMax the
	// messages, names and actors in one: an empty one needs 2 bytes in the frame, and a hundred in
	// memory.
	remotingFrameBytesMax = 8 << 20
	remotingPartsMax      = 1 << 14
	// remotingPIDBytesMax limits the PIDs in a request, which the raft actor keeps.
	remotingPIDBytesMax = 2 << 10
	// remotingStreamsMax limits the streams of a connection, and remotingHeaderBytesMax their
	// headers. Remoting uses one stream.
	remotingStreamsMax     = 2
	remotingHeaderBytesMax = 64 << 10
)

// grpcCredentials authenticate the connections of gRPC, and take those of other Remotes away from
// it.
type grpcCredentials struct {
	credentials.TransportCredentials // insecure ones, for the methods that do not matter here
	remote                           *Remote
}

// authInfo is the identity of a connection.
type authInfo struct {
	credentials.CommonAuthInfo
	identity Identity
}

// AuthType implements [credentials.AuthInfo].
func (authInfo) AuthType() string { return "raftremote" }

func newAuthInfo(id Identity) authInfo {
	return authInfo{credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}, id}
}

// ServerHandshake implements [credentials.TransportCredentials].
func (g grpcCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	s := g.remote.running.Load()
	if s == nil {
		return nil, nil, ErrStopped
	}
	c, err := s.authenticate(raw)
	if err == nil && !c.isLink() { // the link checks it, too, and sends the reason
		err = s.checkCluster(c.identity)
	}
	if err != nil {
		s.reject(raw, err)
		return nil, nil, err
	}
	if c.isLink() {
		s.transport.Accept(c.Conn, c.activity, c.identity, func() { s.handshakes.remove(raw) })
		return nil, nil, credentials.ErrConnDispatched
	}
	s.handshakes.remove(raw)
	if s.remotingConns.Add(1) > int64(s.cfg.ClientConnectionsMax) {
		s.remotingConns.Add(-1)
		err := fmt.Errorf("there are %d connections of Proto.Actor's remoting already, the limit",
			s.cfg.ClientConnectionsMax)
		s.reject(raw, err)
		return nil, nil, err
	}
	closed := sync.OnceFunc(func() { s.remotingConns.Add(-1) })
	return &startedConn{c.Conn, c.start, closed}, newAuthInfo(c.identity), nil
}

// A startedConn is a connection whose first bytes were read already.
type startedConn struct {
	net.Conn
	start  []byte
	closed func() // called by Close
}

func (c *startedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (c *startedConn) Read(b []byte) (int, error) {
	if len(c.start) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.start)
	c.start = c.start[n:]
	return n, nil
}

// ClientHandshake implements [credentials.TransportCredentials].
func (g grpcCredentials) ClientHandshake(ctx context.Context, address string, raw net.Conn) (
	net.Conn, credentials.AuthInfo, error,
) {
	c, id, err := security{g.remote.cfg.TLS}.Client(ctx, raw, address)
	if err == nil {
		err = g.remote.checkCluster(id)
	}
	return c, newAuthInfo(id), err
}

// checkCluster returns an error for a certificate of another cluster. An authority may sign for
// many.
func (r *Remote) checkCluster(id Identity) error {
	if r.cfg.TLS != nil && id.Cluster != r.cfg.ClusterID {
		return fmt.Errorf("the certificate is for cluster %q, want %q", id.Cluster, r.cfg.ClusterID)
	}
	return nil
}

// Clone implements [credentials.TransportCredentials].
func (g grpcCredentials) Clone() credentials.TransportCredentials { return g }

func rejectUnary(context.Context, any, *grpc.UnaryServerInfo, grpc.UnaryHandler) (any, error) {
	return nil, status.Error(codes.Unimplemented, "Proto.Actor does not implement this method")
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

type filteredStream struct {
	grpc.ServerStream
	running  *running
	from     string // the address
	identity Identity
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

// remotingCodec is the codec of the server. It limits the memory for a frame.
type remotingCodec struct{}

// Name implements gRPC's encoding.CodecV2.
func (remotingCodec) Name() string { return "proto" }

// Marshal implements gRPC's encoding.CodecV2.
func (remotingCodec) Marshal(v any) (mem.BufferSlice, error) {
	data, err := proto.Marshal(v.(proto.Message))
	return mem.BufferSlice{mem.SliceBuffer(data)}, err
}

// Unmarshal implements gRPC's encoding.CodecV2.
func (remotingCodec) Unmarshal(buffers mem.BufferSlice, v any) error {
	data := buffers.Materialize()
	if link.CountParts(data, 2) > remotingPartsMax {
		return fmt.Errorf("more than %d parts in a frame", remotingPartsMax)
	}
	return proto.Unmarshal(data, v.(proto.Message))
}
