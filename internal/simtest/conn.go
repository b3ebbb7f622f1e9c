package simtest

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// bufferBytes is what a writer can send before its reader takes any, as with a socket.
const bufferBytes = 256 << 10

// A pipe is one direction of a connection. The lock of the network guards it.
type pipe struct {
	packets []packet
	bytes   int
	// isEnded: the writer has closed its side. isShut: the reader has.
	isEnded, isShut bool
	// changed is closed and replaced after each change.
	changed chan struct{}
}

// A packet is the data of one write. Without any, it is the end of the stream.
type packet struct {
	data    []byte
	arrival time.Time
}

func (p *pipe) notify() {
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *pipe) send(data []byte) {
	p.packets = append(p.packets, packet{bytes.Clone(data), time.Now().Add(latency)})
	p.bytes += len(data)
	p.notify()
}

// A conn is one side of a connection.
type conn struct {
	network       *network
	route         route
	local, remote netip.AddrPort
	in, out       *pipe
	// The lock of the network guards these.
	readDeadline, writeDeadline time.Time
}

func (n *network) connect(r route, from, to netip.AddrPort) (client, server *conn) {
	up, down := &pipe{changed: make(chan struct{})}, &pipe{changed: make(chan struct{})}
	return &conn{network: n, route: r, local: from, remote: to, in: down, out: up},
		&conn{network: n, route: r, local: to, remote: from, in: up, out: down}
}

// wait releases the lock until a pipe changes, a route is healed, or the earliest of the times that
// are not zero.
func (c *conn) wait(p *pipe, times ...time.Time) {
	var earliest time.Time
	for _, t := range times {
		if !t.IsZero() && (earliest.IsZero() || t.Before(earliest)) {
			earliest = t
		}
	}
	var due <-chan time.Time
	if !earliest.IsZero() {
		due = time.After(time.Until(earliest))
	}
	changed, healed := p.changed, c.network.healed
	c.network.mu.Unlock()
	defer c.network.mu.Lock()
	select {
	case <-changed:
	case <-healed:
	case <-due:
	}
}

func hasPassed(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

func (c *conn) Read(b []byte) (n int, err error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for p := c.in; ; {
		switch {
		case p.isShut:
			return 0, net.ErrClosed
		case hasPassed(c.readDeadline):
			return 0, os.ErrDeadlineExceeded
		case len(p.packets) == 0 || c.network.isBlocked(c.route):
			c.wait(p, c.readDeadline)
		case !hasPassed(p.packets[0].arrival):
			c.wait(p, c.readDeadline, p.packets[0].arrival)
		case len(p.packets[0].data) == 0:
			return 0, io.EOF
		default:
			first := &p.packets[0]
			n = copy(b, first.data)
			if first.data = first.data[n:]; len(first.data) == 0 {
				p.packets = p.packets[1:]
			}
			p.bytes -= n
			p.notify()
			return n, nil
		}
	}
}

func (c *conn) Write(b []byte) (n int, err error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for p := c.out; n < len(b); {
		switch {
		case c.in.isShut:
			return n, net.ErrClosed
		case p.isEnded, p.isShut && !c.network.isBlocked(c.route):
			return n, &net.OpError{Op: "write", Net: "tcp", Err: syscall.EPIPE}
		case hasPassed(c.writeDeadline):
			return n, os.ErrDeadlineExceeded
		case p.bytes >= bufferBytes:
			c.wait(p, c.writeDeadline)
		default:
			part := b[n:min(len(b), n+bufferBytes-p.bytes)]
			p.send(part)
			n += len(part)
		}
	}
	return n, nil
}

// CloseWrite ends the stream to the other side.
func (c *conn) CloseWrite() error {
	return c.change(func() {
		if !c.out.isEnded {
			c.out.isEnded = true
			c.out.send(nil)
		}
	})
}

func (c *conn) Close() error {
	_ = c.CloseWrite()
	return c.change(func() { c.in.isShut = true })
}

// change calls f with the lock, and wakes the readers and writers of both sides.
func (c *conn) change(f func()) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	f()
	c.in.notify()
	c.out.notify()
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) SetDeadline(t time.Time) error {
	return c.change(func() { c.readDeadline, c.writeDeadline = t, t })
}

func (c *conn) SetReadDeadline(t time.Time) error {
	return c.change(func() { c.readDeadline = t })
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	return c.change(func() { c.writeDeadline = t })
}
