package faulttest

import (
	"bytes"
	"net"
	"sync"
)

// A network has a proxy at the raft address of each process. Remoting and the database stay
// reachable during a partition, which is the worst case: a stale copy gets requests, and can write.
type network struct {
	mu      sync.Mutex
	changed *sync.Cond
	// isolated is the address of the process that is cut off, or empty. Guarded by mu.
	isolated string
}

func newNetwork() *network {
	n := &network{}
	n.changed = sync.NewCond(&n.mu)
	return n
}

func (n *network) isolate(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isolated = address
	n.changed.Broadcast()
}

// proxy passes connections on until the listener is closed.
func (n *network) proxy(l net.Listener, target string) {
	for {
		accepted, err := l.Accept()
		if err != nil {
			return
		}
		go n.serve(accepted, target)
	}
}

func (n *network) serve(accepted net.Conn, target string) {
	defer accepted.Close()
	dialed, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer dialed.Close()
	var hello []byte // guarded by n.mu; it has the addresses of both ends
	forward := func(from, to net.Conn) {
		defer to.Close()
		for buffer := make([]byte, 16<<10); ; {
			count, err := from.Read(buffer)
			n.mu.Lock()
			if from == accepted && len(hello) < 64 {
				hello = append(hello, buffer[:count]...)
			}
			for n.isolated != "" && bytes.Contains(hello, []byte(n.isolated)) {
				n.changed.Wait()
			}
			n.mu.Unlock()
			if _, failure := to.Write(buffer[:count]); err != nil || failure != nil {
				return
			}
		}
	}
	go forward(accepted, dialed)
	forward(dialed, accepted)
}
