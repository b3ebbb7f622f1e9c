package loopback

import (
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
)

func address(t *testing.T) string {
	t.Helper()
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// go test runs the tests of several packages at once, each in its own process.
func TestTwoProcessesGetDifferentAddresses(t *testing.T) {
	const variable = "PARENT_ADDRESSES"
	own := make([]string, 300) // by chance, four or five would be the same
	for i := range own {
		own[i] = address(t)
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

func TestAnAddressIsFreeWhileOtherTestsStartProcesses(t *testing.T) {
	var starting sync.WaitGroup
	t.Cleanup(starting.Wait)
	for range 4 {
		starting.Go(func() {
			for t.Context().Err() == nil {
				_ = exec.Command("true").Run()
			}
		})
	}
	for range 50 {
		l, err := net.Listen("tcp", address(t))
		if err != nil {
			t.Fatal(err)
		}
		shutDown(l.(*net.TCPListener))
		l.Close()
	}
}
