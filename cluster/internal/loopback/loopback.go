// Package loopback finds free addresses for the processes of the benchmark and of tests.
package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"syscall"
)

// The ports are below those that the system gives to connections, which could take a port before
// its process listens.
const firstPort, ports = 10_000, 20_000

var (
	offset = rand.Int64N(ports)
	tried  atomic.Int64
)

// Address returns a free address, and another one at each call. It panics if there is none.
func Address() string {
	syscall.ForkLock.RLock() // a new process would hold the port until its program starts
	defer syscall.ForkLock.RUnlock()
	l := Listen()
	_ = l.Close()
	return l.Addr().String()
}

// Listen listens at a free address. It panics if there is none. A port of [Address] may still be
// taken for a moment: the first start of a process forks once without the lock.
func Listen() net.Listener {
	for {
		count := tried.Add(1)
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", firstPort+(offset+count)%ports))
		if err == nil {
			return l
		}
		if count > ports {
			panic(err)
		}
	}
}
