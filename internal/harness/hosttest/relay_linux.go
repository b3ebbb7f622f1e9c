package hosttest

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A relay passes the bytes of one connection on, half a round trip later.
type relay struct {
	ends           [2]*Host
	client, server *net.TCPConn
	delay          time.Duration
	// released is nil, or a channel for which the bytes wait.
	released atomic.Pointer[chan struct{}]
}

// A segment is the result of one read.
type segment struct {
	data []byte
	err  error
	due  time.Time
}

func (n *Network) accept(l *net.TCPListener, from, to *Host, server netip.AddrPort) {
	for {
		client, err := l.AcceptTCP()
		if err != nil {
			return
		}
		r := &relay{ends: [2]*Host{from, to}, client: client, delay: n.roundTrip / 2}
		if r.server, err = net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(server)); err != nil {
			reset(client)
			continue
		}
		_, _ = r.client.SetKeepAlive(false), r.server.SetKeepAlive(false)
		n.running.Go(func() { n.run(r) })
	}
}

func (n *Network) run(r *relay) {
	defer r.client.Close()
	defer r.server.Close()
	n.mu.Lock()
	if n.relays == nil {
		n.mu.Unlock()
		return
	}
	n.relays[r] = struct{}{}
	n.mu.Unlock()

	time.Sleep(n.roundTrip) // TCP's handshake
	var directions sync.WaitGroup
	directions.Go(func() { r.pass(r.client, r.server) })
	directions.Go(func() { r.pass(r.server, r.client) })
	directions.Wait()

	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.relays, r)
}

// pass passes one direction on, until that ends.
func (r *relay) pass(from, to *net.TCPConn) {
	segments := make(chan segment, 256)
	go func() {
		defer close(segments)
		buffer := make([]byte, 32<<10)
		for err := error(nil); err == nil; {
			var n int
			n, err = from.Read(buffer)
			segments <- segment{append([]byte(nil), buffer[:n]...), err, time.Now().Add(r.delay)}
		}
	}()
	for s := range segments {
		time.Sleep(time.Until(s.due))
		if released := r.released.Load(); released != nil {
			<-*released
		}
		switch {
		case s.err == nil:
			if _, err := to.Write(s.data); err != nil {
				_ = from.CloseRead() // the other direction passes on what it has, and the reset
			}
		case errors.Is(s.err, io.EOF):
			_ = to.CloseWrite()
		default:
			r.reset()
		}
	}
}

func (r *relay) hold() { r.released.CompareAndSwap(nil, new(make(chan struct{}))) }

func (r *relay) release() {
	if released := r.released.Swap(nil); released != nil {
		close(*released)
	}
}

func (r *relay) reset() {
	reset(r.client)
	reset(r.server)
}

func reset(c *net.TCPConn) {
	_ = c.SetLinger(0) // it may be closed
	c.Close()
}

// A socket is a connection or a listener.
type socket = syscall.Conn

// dropPackets makes the kernel discard all that arrives at a socket, without an answer.
func dropPackets(s socket) error {
	acceptNothing := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	return control(s, func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, acceptNothing)
	})
}

func passPackets(s socket) error {
	return control(s, func(fd int) error {
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0)
	})
}

func control(s socket, f func(fd int) error) error {
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { failure = f(int(fd)) })
	return errors.Join(err, failure)
}
