package proxytest

import (
	"bytes"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// A Connection is a client's connection to a proxy, and the proxy's connection to the server.
type Connection struct {
	// Client and Server are the proxy's sockets.
	Client, Server *net.TCPConn

	network *Network
	to      string

	// Guarded by network.mu. Only run writes from.
	from            string
	isHeld, isReset bool
}

// An End is one side of a new connection. Its Reader and Writer are at first its Socket.
type End struct {
	Socket *net.TCPConn
	Reader io.Reader
	Writer interface {
		io.Writer
		CloseWrite() error
	}
}

// An Identify returns the host that has dialed a connection, which an address on loopback does not
// show. It may replace the readers and writers, for example to look into TLS. An error closes the
// connection.
type Identify func(client, server *End) (host string, err error)

// From is the Identify for a listener that only one host dials.
func From(host string) Identify {
	return func(_, _ *End) (string, error) { return host, nil }
}

// A segment is the result of one read: some data, or the error that ends a direction.
type segment struct {
	data []byte
	err  error
	read time.Time
}

// Hold silences both directions of this connection alone, or ends that.
func (c *Connection) Hold(isHeld bool) { c.network.change(func() { c.isHeld = isHeld }) }

// run returns when both directions have ended.
func (c *Connection) run(identify Identify) {
	defer c.Client.Close()
	defer c.Server.Close()
	// A peer would take the proxy's probes for signs of life.
	_, _ = c.Client.SetKeepAlive(false), c.Server.SetKeepAlive(false)
	client, server := &End{c.Client, c.Client, c.Client}, &End{c.Server, c.Server, c.Server}
	from, err := identify(client, server)
	if err != nil {
		return
	}
	n, there, back := c.network, route{from, c.to}, route{c.to, from}
	n.change(func() { c.from = from })
	time.Sleep(n.condition(there).Delay + n.condition(back).Delay) // TCP's handshake
	var directions sync.WaitGroup
	directions.Go(func() { c.pass(there, client, server) })
	directions.Go(func() { c.pass(back, server, client) })
	directions.Wait()
}

// pass passes the bytes of one direction on, and then its end.
func (c *Connection) pass(r route, from, to *End) {
	segments := make(chan segment, c.network.inflightMax)
	go read(from.Reader, segments)
	for s := range segments {
		time.Sleep(time.Until(s.read.Add(c.network.condition(r).Delay)))
		bandwidth := c.awaitPassage(r)
		switch {
		case s.err == nil:
			if bandwidth != nil {
				bandwidth.pass(len(s.data))
			}
			if _, err := to.Writer.Write(s.data); err != nil {
				// The other direction passes on what it has, and then the end.
				_ = from.Socket.CloseRead()
			}
		case errors.Is(s.err, io.EOF):
			_ = to.Writer.CloseWrite()
		default:
			c.network.change(c.resetLocked)
		}
	}
}

func read(from io.Reader, segments chan<- segment) {
	defer close(segments)
	buffer := make([]byte, 16<<10)
	for {
		count, err := from.Read(buffer)
		if count > 0 {
			segments <- segment{data: bytes.Clone(buffer[:count]), read: time.Now()}
		}
		if err != nil {
			segments <- segment{err: err, read: time.Now()}
			return
		}
	}
}

// awaitPassage waits until a direction is not silent, and returns its bandwidth. The segments of a
// connection that was reset wait for neither.
func (c *Connection) awaitPassage(r route) *Bandwidth {
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	for !c.isReset {
		if condition := n.conditions[r]; !condition.IsSilent && !c.isHeld {
			return condition.Bandwidth
		}
		n.changed.Wait()
	}
	return nil
}

func (c *Connection) resetLocked() {
	c.isReset = true
	reset(c.Client)
	reset(c.Server)
}

func reset(socket *net.TCPConn) {
	_ = socket.SetLinger(0) // it may be closed
	socket.Close()
}
