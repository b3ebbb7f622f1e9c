package protoremote

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

// A sender may spell an address differently from its receiver: localhost for 127.0.0.1, or a name
// for an IP address. Remoting of 2024 then forwards the message to that address, and so to itself,
// for ever. Later versions deliver a message by the name of its actor alone.

// localAddress makes a PID mean an actor of the system that uses it.
const localAddress = "nonhost"

// deliverByName returns an interceptor with which each version behaves like the later ones.
func deliverByName(config *remote.Config) grpc.StreamServerInterceptor {
	return func(
		server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler,
	) error {
		address := config.AdvertisedHost
		if p, ok := peer.FromContext(stream.Context()); ok && address == "" && p.LocalAddr != nil {
			address = p.LocalAddr.String()
		}
		return next(server, inboundStream{stream, address})
	}
}

type inboundStream struct {
	grpc.ServerStream
	address string // of the receiving system
}

// RecvMsg implements [grpc.ServerStream].
func (s inboundStream) RecvMsg(message any) error {
	if err := s.ServerStream.RecvMsg(message); err != nil {
		return err
	}
	m, _ := message.(*remote.RemoteMessage)
	targets, _ := any(m.GetMessageBatch().GetTargets()).([]*actor.PID) // names in later versions
	for _, target := range targets {
		if target.Address != s.address {
			target.Address = localAddress
		}
	}
	return nil
}
