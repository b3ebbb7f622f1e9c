package protoremote

import (
	"net"
	"testing"

	"github.com/asynkron/protoactor-go/remote"
)

// Remoting forwards a message unless its target has exactly the system's address.
func TestOnlyTheSystemsOwnAddressIsKept(t *testing.T) {
	local := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 7001}
	for name, test := range map[string]struct{ host, advertised, want string }{
		"an IP address":      {"127.0.0.1", "", "127.0.0.1:7001"},
		"a name":             {"localhost", "", "127.0.0.1:7001"},
		"an advertised name": {"0.0.0.0", "db1:7001", "db1:7001"},
		"all interfaces":     {"0.0.0.0", "", "[::]:7001"},
		"all of IPv6":        {"[::]", "", "[::]:7001"},
		"no host":            {"", "", "[::]:7001"},
	} {
		config := remote.Configure(test.host, 7001, remote.WithAdvertisedHost(test.advertised))
		if got := systemAddress(config, local); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
