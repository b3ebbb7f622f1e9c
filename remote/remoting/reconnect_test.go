package remoting_test

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
)

// A mortalConn loses all that is written once its host has vanished, without an error.
type mortalConn struct {
	net.Conn
	hasVanished atomic.Bool
}

func (c *mortalConn) Write(data []byte) (int, error) {
	if c.hasVanished.Load() {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

// If a host's name moves to another IP address, nothing resets the connection to the old one.
func TestAHostThatReplacesALostOneIsReached(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	var conns sync.Map // by address
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		mortal := &mortalConn{Conn: conn}
		conns.Store(address, mortal)
		return mortal, nil
	}
	a, b := startPair(t, keepAlive, func(config *remote.Config) {
		config.DialOptions = append(config.DialOptions, grpc.WithContextDialer(dial))
	})
	check(t, b.transport.Stop(t.Context()))
	toLost, _ := conns.Load(b.system.Address())
	toLost.(*mortalConn).hasVanished.Store(true)

	b = newStub(t, b.host, b.id)
	a.reach(t, b)
	b.reach(t, a)
}

func TestPeersReconnectAfterTheApplicationEndsTheirConnection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	var events atomic.Int64
	a.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*node.AddressUnreachable); ok {
			events.Add(1)
		}
	})
	oversized := wrapperspb.Bytes(make([]byte, 5<<20))
	to := actor.NewPID(b.system.Address(), "application")
	for name, end := range map[string]func(){
		"an oversized frame": func() { a.system.Root.Send(to, oversized) },
		"the event that Proto.Cluster publishes": func() {
			a.system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: to.Address})
		},
	} {
		events.Store(0)
		end()
		awaitCall(t, "AddressUnreachable after "+name, &events)
		b.reach(t, a)
		a.reach(t, b)
	}
}
