package loopback

import (
	"net"
	"os/exec"
	"sync"
	"testing"
)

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
		address, err := Address()
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		shutDown(l.(*net.TCPListener))
		l.Close()
	}
}
