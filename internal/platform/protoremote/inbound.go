package protoremote

import (
	"context"
	"crypto/x509"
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
	// from is the address of the peer, and chains are the verified chains of its certificate.
	from   string
	chains [][]*x509.Certificate
	// isShared is true on a port that remoting shares with the members.
	isShared bool

	// hasHandshake is true once remoting has named its system, in systemID.
	hasHandshake bool
	systemID     string
	// port is nil until the library runs in that system.
	port *Port
	// filter belongs to guard. It is nil if the port has no guard, or the peer has all rights.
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
			from:     p.Addr.String(),
			isShared: p.AuthInfo != nil && p.AuthInfo.AuthType() == SharedAuthType,
		}
		if secured, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			s.chains = secured.State.VerifiedChains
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
	if !s.isShared {
		if err := s.screen(batch); err != nil {
			return err
		}
	}
	s.divertUnknown(batch)
	return nil
}

// screen applies the port's rules to a batch.
func (s *inboundStream) screen(batch *remote.MessageBatch) error {
	if !s.hasHandshake { // the system, and so its rules, would stay unknown
		return status.Error(codes.FailedPrecondition, "missing ConnectRequest")
	}
	if s.port == nil {
		return nil
	}
	s.setGuard(s.port.Guard.Load())
	if s.filter == nil {
		return nil
	}
	if len(s.chains) == 0 && s.port.NeedsCertificates() {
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
		s.filter = guard.NewFilter(s.from, s.chains)
	}
}
