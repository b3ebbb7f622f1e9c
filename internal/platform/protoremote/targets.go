package protoremote

import (
	"net"
	"strings"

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
		p, _ := peer.FromContext(stream.Context()) // each stream of a server has one
		return next(server, inboundStream{stream, systemAddress(config, p.LocalAddr)})
	}
}

// systemAddress returns the address of the system that has accepted a connection at an address. It
// returns "" for a system that advertises all its interfaces, because no sender spells it that way.
func systemAddress(config *remote.Config, local net.Addr) string {
	isWildcard := config.Host == "" || net.ParseIP(strings.Trim(config.Host, "[]")).IsUnspecified()
	if config.AdvertisedHost != "" || isWildcard {
		return config.AdvertisedHost
	}
	return local.String()
}

type inboundStream struct {
	grpc.ServerStream
	// address is the receiving system's. Targets keep it, because middleware may compare it.
	address string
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
