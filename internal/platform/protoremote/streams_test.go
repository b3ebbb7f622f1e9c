package protoremote

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
)

func refuse(context.Context, *grpc.StreamDesc, *grpc.ClientConn, string, ...grpc.CallOption) (
	grpc.ClientStream, error,
) {
	return nil, net.ErrClosed
}

func TestAConnectionIsClosedOnlyAfterItsLastFailedAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, err := grpc.NewClient("passthrough:///unused",
			grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		all := newStreams()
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
