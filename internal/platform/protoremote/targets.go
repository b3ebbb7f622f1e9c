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
// for an IP address. Versions of remoting from 2024 then forward the message to that address, and
// thus to themselves, forever. Later versions deliver a message by the name of its actor alone.

// localAddress makes a PID refer to a local actor of whichever system uses the PID.
const localAddress = "nonhost"

// deliverByName returns an interceptor that delivers each message to the local actor of that name,
// however the sender has spelled the address.
func deliverByName(config *remote.Config) grpc.StreamServerInterceptor {
	return func(
		server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler,
	) error {
		p, _ := peer.FromContext(stream.Context()) // each stream of a server has one
		return next(server, inboundStream{stream, systemAddress(config, p.LocalAddr)})
	}
}

// systemAddress returns the address of the system that has accepted a connection at an address.
func systemAddress(config *remote.Config, local net.Addr) string {
	switch {
	case config.AdvertisedHost != "":
		return config.AdvertisedHost
	case config.Host == "" || net.ParseIP(strings.Trim(config.Host, "[]")).IsUnspecified():
		_, port, _ := net.SplitHostPort(local.String())
		return net.JoinHostPort("::", port) // the address of a listener on all interfaces
	default:
		return local.String()
	}
}

type inboundStream struct {
	grpc.ServerStream
	// address is the receiving system's address. A target with exactly this address is not rewritten,
	// because middleware may compare it.
	address string
}

// RecvMsg implements [grpc.ServerStream].
func (s inboundStream) RecvMsg(message any) error {
	if err := s.ServerStream.RecvMsg(message); err != nil {
		return err
	}
	if m, _ := message.(*remote.RemoteMessage); m.GetMessageBatch() != nil {
		s.redirect(m.GetMessageBatch())
	}
	return nil
}

// redirect makes remoting deliver the messages of a batch locally. If the address of a message's
// target differs from s.address, redirect replaces the target with a local PID of the same name. A
// Watch keeps its target, because remoting delivers it by name anyway. Also, if the watched actor
// does not exist, remoting copies the target into its Terminated reply, which must name the PID
// that the watcher knows.
func (s inboundStream) redirect(batch *remote.MessageBatch) {
	// Later versions of remoting list only the names of the targets, and need no redirect.
	targets, hasAddresses := any(&batch.Targets).(*[]*actor.PID)
	if !hasAddresses {
		return
	}
	for _, e := range batch.Envelopes {
		target := (*targets)[e.Target]
		if target.Address != s.address && batch.TypeNames[e.TypeId] != "actor.Watch" {
			e.Target = int32(len(*targets))
			*targets = append(*targets, actor.NewPID(localAddress, target.Id))
		}
	}
}
