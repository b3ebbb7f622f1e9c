package raftremote

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/protoremote"
	"example.com/raftactor/remote/internal/link"
)

// A gateway serves the protocol of Proto.Actor's remoting on the Remote's own port, when that port
// is not shared with remoting. A PID with the address of this port therefore also works from
// systems that only have remoting. Only members can be reached this way. They reply through this
// system's remoting.
type gateway struct {
	remote.UnimplementedRemotingServer
	running *running

	starting sync.Once
	conns    chan net.Conn
}

// serve passes a connection to the server, which starts with the first connection.
func (g *gateway) serve(c *admittedConn) {
	g.starting.Do(func() {
		server := grpc.NewServer(g.running.serverOptions()...)
		remote.RegisterRemotingServer(server, g)
		go func() {
			_ = server.Serve(g) // until the Remote stops
			server.Stop()
		}()
	})
	select {
	case g.conns <- c:
	case <-g.running.stopped:
		c.Close()
	}
}

// Accept implements [net.Listener].
func (g *gateway) Accept() (net.Conn, error) {
	select {
	case c := <-g.conns:
		return c, nil
	case <-g.running.stopped:
		return nil, net.ErrClosed
	}
}

// Addr implements [net.Listener].
func (g *gateway) Addr() net.Addr { return g.running.listener.Addr() }

// Close implements [net.Listener]. It does nothing: the Remote owns the port.
func (*gateway) Close() error { return nil }

// Receive implements [remote.RemotingServer]. The stream is filtered.
func (g *gateway) Receive(stream remote.Remoting_ReceiveServer) error {
	for {
		m, err := stream.Recv()
		if err == nil && m.GetConnectRequest() != nil {
			err = stream.Send(&remote.RemoteMessage{
				MessageType: &remote.RemoteMessage_ConnectResponse{
					ConnectResponse: &remote.ConnectResponse{MemberId: g.running.system.ID},
				},
			})
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, e := range m.GetMessageBatch().GetEnvelopes() {
			g.deliver(m.GetMessageBatch(), e)
		}
	}
}

// deliver sends a request, or a subscriber's Terminated, to its raft actor.
func (g *gateway) deliver(b *remote.MessageBatch, e *remote.MessageEnvelope) {
	message, err := remote.Deserialize(e.MessageData, b.TypeNames[e.TypeId], e.SerializerId)
	if err != nil {
		return // cannot happen: the filter has decoded the same data
	}
	name, isForHub := strings.CutSuffix(protoremote.TargetOf(b, e).Id, link.HubSuffix)
	if !isForHub {
		message = &actor.MessageEnvelope{
			Header: e.MessageHeader.GetHeaderData(), Message: message,
			Sender: protoremote.SenderOf(b, e),
		}
	}
	delivery.Post(g.running.system, g.running.system.NewLocalPID(name), message)
}
