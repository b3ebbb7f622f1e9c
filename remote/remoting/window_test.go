package remoting_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/remoting"
)

// A countingConn adds the bytes that it receives to a counter.
type countingConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(int64(n))
	return n, err
}

func TestAReceiverSendsNoPingForEachMessage(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	var received atomic.Int64
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return countingConn{conn, &received}, err
	}
	hosts := startHosts(t, 2, remoting.Prepare, func(config *remote.Config) {
		config.DialOptions = append(config.DialOptions, grpc.WithContextDialer(dial))
	})
	echo := hosts[1].system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*emptypb.Empty); ok {
			ctx.Respond(m)
		}
	}))
	call := func() {
		to := actor.NewPID(echo.Address, echo.Id)
		check(t, hosts[0].system.Root.RequestFuture(to, &emptypb.Empty{}, patience).Wait())
	}
	call() // opens both connections, on which only the dialing side sends messages
	received.Store(0)
	const calls, pingBytes = 50, 17
	for range calls {
		call()
	}
	if got := received.Load(); got > calls/10*pingBytes {
		t.Errorf("got %d bytes from the receiving sides, want at most a few pings", got)
	}
}
