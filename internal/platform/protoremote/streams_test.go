package protoremote

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
)

// newConn returns a connection that never dials.
func newConn(t *testing.T) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///unused",
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func refuse(context.Context, *grpc.StreamDesc, *grpc.ClientConn, string, ...grpc.CallOption) (
	grpc.ClientStream, error,
) {
	return nil, net.ErrClosed
}

func TestAConnectionIsClosedOnlyAfterItsLastFailedAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, all := newConn(t), newStreams()
		for attempt := range 4 { // as an interceptor of the program that retries
			if _, err := all.open(t.Context(), nil, conn, receiveMethod, refuse); err == nil {
				t.Fatal("the attempt has not failed")
			}
			if time.Sleep(retryWait - time.Second); conn.GetState() == connectivity.Shutdown {
				t.Fatalf("the connection is closed after attempt %d", attempt)
			}
		}
		time.Sleep(2 * time.Second)
		if conn.GetState() != connectivity.Shutdown || len(all.lastAttempt)+len(all.byAddress) > 0 {
			t.Errorf("got the state %v and the streams %v, want nothing left", conn.GetState(), all)
		}
	})
}

// A rejectedStream is one that the server has ended before the handshake.
type rejectedStream struct{ grpc.ClientStream }

func (rejectedStream) SendMsg(any) error { return io.EOF }
func (rejectedStream) RecvMsg(any) error { return net.ErrClosed }

func TestAnInterceptorGetsTheCauseOfAFailedSend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &stream{
			ClientStream: rejectedStream{}, all: newStreams(), conn: newConn(t),
			handshakeDone: make(chan struct{}),
		}
		request := &remote.RemoteMessage_ConnectRequest{ConnectRequest: &remote.ConnectRequest{}}
		sent := s.SendMsg(&remote.RemoteMessage{MessageType: request})
		if cause := s.RecvMsg(&remote.RemoteMessage{}); sent != io.EOF || cause != net.ErrClosed {
			t.Errorf("got %v and %v, want the errors of the stream", sent, cause)
		}
	})
}
