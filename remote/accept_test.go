package raftremote

import (
	"net"
	"testing"
)

// A fakeConn comes from the host 10.0.0.host, and records its end.
type fakeConn struct {
	net.Conn
	host   byte
	closed bool
}

func (c *fakeConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 0, 0, c.host)} }
func (c *fakeConn) Close() error         { c.closed = true; return nil }

func TestAFloodEvictsOnlyItsOwnConnections(t *testing.T) {
	var h handshakes
	add := func(host byte, starts bool) *fakeConn {
		c := &fakeConn{host: host}
		if h.add(c); starts {
			h.start(c)
		}
		return c
	}
	started, ofOtherHost, oldest := add(1, true), add(2, false), add(1, false)
	for range 2 * handshakesMax {
		add(1, false)
		add(3, true)
	}
	if started.closed || ofOtherHost.closed || !oldest.closed {
		t.Errorf("closed: %v, %v, %v, want only the last", started.closed, ofOtherHost.closed,
			oldest.closed)
	}
}
