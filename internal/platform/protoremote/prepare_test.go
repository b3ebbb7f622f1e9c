package protoremote

import (
	"context"
	"net"
	"testing"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/test/bufconn"
)

// firstByte returns the first byte that a client with some options sends.
func firstByte(t *testing.T, options []grpc.DialOption) byte {
	t.Helper()
	listener := bufconn.Listen(64 << 10)
	defer listener.Close()
	inMemory := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return listener.DialContext(ctx)
	})
	client, err := grpc.NewClient("passthrough:db1", append(options, inMemory)...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	client.Connect()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	var first [1]byte
	if _, err := conn.Read(first[:]); err != nil {
		t.Fatal(err)
	}
	return first[0]
}

func TestPrepareKeepsTheCredentialsOfAClient(t *testing.T) {
	const plainPreface, tlsHandshake = 'P', 22
	secure := remote.WithDialOptions(grpc.WithTransportCredentials(credentials.NewTLS(nil)))
	for name, test := range map[string]struct {
		options []remote.ConfigOption
		want    byte
	}{
		"the default":        {[]remote.ConfigOption{Prepare}, plainPreface},
		"TLS before Prepare": {[]remote.ConfigOption{secure, Prepare}, tlsHandshake},
		"TLS after Prepare":  {[]remote.ConfigOption{Prepare, secure}, tlsHandshake},
		"TLS between two":    {[]remote.ConfigOption{Prepare, secure, Prepare}, tlsHandshake},
	} {
		t.Run(name, func(t *testing.T) {
			config := remote.Configure("", 0, test.options...)
			if got := firstByte(t, config.DialOptions); got != test.want {
				t.Errorf("got the first byte %d, want %d", got, test.want)
			}
		})
	}
}
