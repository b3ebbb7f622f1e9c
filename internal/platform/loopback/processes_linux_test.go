package loopback_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// go test runs the tests of several packages at once, each in its own process.
func TestTwoProcessesGetDifferentAddresses(t *testing.T) {
	const variable = "PARENT_ADDRESSES"
	own := make([]string, 300) // by chance, four or five would be the same
	for i := range own {
		own[i] = proxytest.FreeAddress(t)
	}
	if !proctest.IsAlone(t, variable+"="+strings.Join(own, ",")) {
		return
	}
	for other := range strings.SplitSeq(os.Getenv(variable), ",") {
		if slices.Contains(own, other) {
			t.Fatalf("both processes have got %s", other)
		}
	}
}
