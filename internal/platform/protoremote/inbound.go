package protoremote

import (
	"context"
	"path"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// SharedAuthType is the AuthType of the connections to a port that remoting shares with the
// members. That port has a filter of its own.
const SharedAuthType = "raftremote"

// An inboundStream corrects and filters the batches of a peer, before remoting delivers them. Only
// remoting's reader uses its fields.
type inboundStream struct {
	grpc.ServerStream
	// address is the receiving system's address. A target with exactly this address is not
	// rewritten, because middleware may compare it.
	address string
	// from is the address of the peer, and isStranger is true if it has no verified certificate.
	from       string
	isStranger bool

	// hasHandshake is true once remoting has named its system, in systemID.
	hasHandshake bool
	systemID     string
	// port is nil until the library runs in that system.
	port *Port
	// filter belongs to guard. Both are nil while the port has no guard.
	guard  *Guard
	filter Filter
}

// interceptStreams returns the server's interceptor. It also recovers the panics with which
// remoting would end the process at a malformed message.
func interceptStreams(config *remote.Config) grpc.StreamServerInterceptor {
	return func(
		server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler,
	) (err error) {
		if info.FullMethod != receiveMethod { // a service of the program shares the options
			return next(server, stream)
		}
		p, _ := peer.FromContext(stream.Context()) // each stream of a server has one
		s := &inboundStream{
			ServerStream: stream, address: systemAddress(config, p.LocalAddr),
			from: p.Addr.String(), isStranger: !isVerified(p.AuthInfo),
		}
		defer func() {
			s.setGuard(nil)
			if reason := recover(); reason != nil {
				s.warn("remoting has panicked at a message", "panic", reason)
				err = status.Error(codes.InvalidArgument, "malformed message")
			}
		}()
		return next(server, s)
	}
}

func isVerified(info credentials.AuthInfo) bool {
	if secured, ok := info.(credentials.TLSInfo); ok {
		return len(secured.State.VerifiedChains) > 0
	}
	return info != nil && info.AuthType() == SharedAuthType
}

// RejectUnary is a [grpc.UnaryServerInterceptor] for remoting's two unary methods, which panic.
func RejectUnary(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler,
) (any, error) {
	if path.Dir(info.FullMethod) != path.Dir(receiveMethod) {
		return next(ctx, request)
	}
	return nil, status.Error(codes.Unimplemented, "Proto.Actor does not implement this method")
}

// SendMsg implements [grpc.ServerStream].
func (s *inboundStream) SendMsg(message any) error {
	if m, _ := message.(*remote.RemoteMessage); m.GetConnectResponse() != nil {
		s.hasHandshake, s.systemID = true, m.GetConnectResponse().MemberId
	}
	return s.ServerStream.SendMsg(message)
}

// RecvMsg implements [grpc.ServerStream].
func (s *inboundStream) RecvMsg(message any) error {
	if err := s.ServerStream.RecvMsg(message); err != nil {
		return err
	}
	m, _ := message.(*remote.RemoteMessage)
	batch := m.GetMessageBatch()
	if batch == nil {
		return nil
	}
	if s.port == nil && s.hasHandshake {
		s.port = findPort(s.systemID)
	}
	s.redirect(batch)
	if s.isStranger {
		if err := s.screen(batch); err != nil {
			return err
		}
	}
	s.divertUnknown(batch)
	return nil
}

// screen applies the port's rules to a batch from a sender without a verified certificate.
func (s *inboundStream) screen(batch *remote.MessageBatch) error {
	if !s.hasHandshake { // the system, and so its rules, would stay unknown
		return status.Error(codes.FailedPrecondition, "missing ConnectRequest")
	}
	if s.port == nil {
		return nil
	}
	s.setGuard(s.port.Guard.Load())
	if s.guard == nil {
		return nil
	}
	if s.port.NeedsCertificates() {
		s.guard.OnRejected(s.from)
		return status.Error(codes.Unauthenticated, "DENIED: "+ErrNoCertificate.Error())
	}
	s.filter.Apply(batch)
	return nil
}

func (s *inboundStream) setGuard(guard *Guard) {
	if guard == s.guard {
		return
	}
	if s.filter != nil {
		s.filter.Close()
	}
	if s.guard, s.filter = guard, nil; guard != nil {
		s.filter = guard.NewFilter(s.from)
	}
}
