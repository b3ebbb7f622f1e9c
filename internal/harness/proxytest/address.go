package proxytest

import (
	"testing"

	"example.com/raftactor/internal/platform/loopback"
)

// FreeAddress returns an address on the loopback interface at which no process listens. Its port
// lies outside the range that the system assigns to outgoing connections. It therefore stays free
// until a server listens there, even if that server stops and starts again while clients dial it.
// On Linux, the tests of other packages, which run at the same time, do not get it in the next
// minute.
func FreeAddress(t testing.TB) string {
	t.Helper()
	address, err := loopback.Address()
	if err != nil {
		t.Fatalf("proxytest: %v", err)
	}
	return address
}
