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

// bufferBytes is what a writer can send before its reader takes any, as with a socket. On a route
// with a delay, TCP enlarges its buffers to distantBufferBytes.
const bufferBytes, distantBufferBytes = 256 << 10, 4 << 20

// queuedBytes is what TCP sends beyond the capacity of a narrow link, so that it waits in a router.
// It is the least that BBR keeps in flight. Other congestion controls fill the router's buffer.
const queuedBytes = 4 * tcpSegmentBytes

// A pipe is one direction of a connection. The lock of the network guards it.
type pipe struct {
	packets []packet
	bytes   int
	// isEnded: the writer has closed its side. isShut: the reader has.
	isEnded, isShut bool
	// changed is closed and replaced after each change.
	changed chan struct{}
}

// A packet has data of one write. Without any, it is the end of the stream.
type packet struct {
	data []byte
	// departure is the time at which the packet has passed a narrow link.
	departure, arrival time.Time
}

func (p *pipe) notify() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// A conn is one side of a connection.
type conn struct {
	network       *network
	run           *run
	route         route // from this side to the other
	local, remote netip.AddrPort
	in, out       *pipe
	// The lock of the network guards these.
	readDeadline, writeDeadline time.Time
}

// connect is called with the lock.
func (n *network) connect(caller *run, l *listener) (client, server *conn) {
	up, down := &pipe{changed: make(chan struct{})}, &pipe{changed: make(chan struct{})}
	from := n.freeAddress(caller.host)
	client = &conn{
		network: n, run: caller, route: route{caller.host, l.run.host},
		local: from, remote: l.at, in: down, out: up,
	}
	server = &conn{
		network: n, run: l.run, route: route{l.run.host, caller.host},
		local: l.at, remote: from, in: up, out: down,
	}
	n.conns[client], n.conns[server] = true, true
	return client, server
}

// send is called with the lock.
func (c *conn) send(data []byte) {
	c.network.idle.Open()
	p := c.out
	departure, arrival := c.network.transmit(c.route, len(data))
	p.packets = append(p.packets, packet{bytes.Clone(data), departure, arrival})
	p.bytes += len(data)
	p.notify()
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
		switch room := c.room(); {
		case c.in.isShut:
			return n, net.ErrClosed
		case p.isEnded, p.isShut && !c.network.isBlocked(c.route):
			return n, &net.OpError{Op: "write", Net: "tcp", Err: syscall.EPIPE}
		case hasPassed(c.writeDeadline):
			return n, os.ErrDeadlineExceeded
		case room <= 0:
			c.wait(p, c.writeDeadline, p.timeOfBacklog(bufferBytes-1))
		default:
			part := b[n:min(len(b), n+packetBytes, n+room)]
			c.send(part)
			n += len(part)
		}
	}
	return n, nil
}

// TryWrite writes what fits without waiting, and returns its size.
func (c *conn) TryWrite(b []byte) int {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	n := min(len(b), packetBytes, c.room())
	if n <= 0 || c.in.isShut || c.out.isEnded || c.out.isShut {
		return 0
	}
	c.send(b[:n])
	return n
}

// room returns the bytes that a write can add. It is called with the lock.
func (c *conn) room() int {
	p := c.out
	if c.network.delay(c.route) == 0 {
		return bufferBytes - p.bytes
	}
	unsent := 0
	for k := len(p.packets) - 1; k >= 0 && !hasPassed(p.packets[k].departure); k-- {
		unsent += len(p.packets[k].data)
	}
	return min(bufferBytes-unsent, distantBufferBytes-p.bytes)
}

// AwaitSent waits until at most bytesMax of the written bytes are left in the socket, as a writer
// does with TCP_NOTSENT_LOWAT.
func (c *conn) AwaitSent(bytesMax int) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for !c.in.isShut {
		due := c.out.timeOfBacklog(bytesMax + queuedBytes)
		if due.IsZero() {
			return
		}
		c.wait(c.out, due)
	}
}

// timeOfBacklog returns when at most so many bytes still have to pass a narrow link, or zero if
// that time has come.
func (p *pipe) timeOfBacklog(bytes int) time.Time {
	for k := len(p.packets) - 1; k >= 0 && !hasPassed(p.packets[k].departure); k-- {
		if bytes -= len(p.packets[k].data); bytes < 0 {
			return p.packets[k].departure
		}
	}
	return time.Time{}
}

// CloseWrite ends the stream to the other side.
func (c *conn) CloseWrite() error { return c.change(c.endStream) }

func (c *conn) Close() error { return c.change(c.close) }

// endStream is called with the lock, as is close.
func (c *conn) endStream() {
	if !c.out.isEnded {
		c.out.isEnded = true
		c.send(nil)
	}
}

func (c *conn) close() {
	c.endStream()
	c.in.isShut = true
	c.in.notify()
	delete(c.network.conns, c)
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
