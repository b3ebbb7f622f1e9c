package raftremote

import (
	"net"
	"slices"
	"sync"
)

// handshakes tracks the connections that are not authenticated yet. Connections that have started
// the handshake have their own limit, so that a flood of silent connections cannot keep members
// from connecting.
type handshakes struct {
	mu              sync.Mutex
	silent, started connList // guarded by mu
	closed          bool     // guarded by mu
}

func (h *handshakes) add(c net.Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		c.Close()
	}
	h.silent.add(c)
}

// start records that a connection has sent its first message.
func (h *handshakes) start(c net.Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.silent.remove(c) {
		h.started.add(c)
	}
}

func (h *handshakes) remove(c net.Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.silent.remove(c)
	h.started.remove(c)
}

func (h *handshakes) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for _, c := range slices.Concat(h.silent, h.started) {
		c.Close()
	}
}

// A connList contains up to handshakesMax connections, the oldest first.
type connList []hostConn

type hostConn struct {
	net.Conn
	host string
}

const handshakesMax = 256

// add adds a connection. If the list is full, it evicts the oldest connection of the host with the
// most connections.
func (l *connList) add(c net.Conn) {
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	if *l = append(*l, hostConn{c, host}); len(*l) <= handshakesMax {
		return
	}
	counts := map[string]int{}
	for _, c := range *l {
		counts[c.host]++
	}
	evicted := slices.MaxFunc(*l, func(a, b hostConn) int {
		return counts[a.host] - counts[b.host]
	})
	evicted.Close()
	l.remove(evicted.Conn)
}

// remove reports whether the connection was in the list.
func (l *connList) remove(c net.Conn) bool {
	before := len(*l)
	*l = slices.DeleteFunc(*l, func(other hostConn) bool { return other.Conn == c })
	return len(*l) < before
}
