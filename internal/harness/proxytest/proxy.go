package proxytest

import (
	"net"
	"sync"
)

// A Direction is a direction of a connection.
type Direction int

const (
	// ToServer is the direction from the client to the server.
	ToServer Direction = iota
	// ToClient is the direction from the server to the client.
	ToClient
	directions
)

// A Proxy passes connections on to a server. Its methods are safe for concurrent use. Faults affect
// existing connections and new ones.
type Proxy struct {
	server   string
	listener net.Listener
	running  sync.WaitGroup

	mu        sync.Mutex
	changed   *sync.Cond
	silent    [directions]bool       // guarded by mu
	bandwidth [directions]*Bandwidth // guarded by mu; nil is unlimited
	conns     map[net.Conn]struct{}  // guarded by mu; both sides of each connection
	closed    bool                   // guarded by mu
}

// New returns a proxy for the server at an address.
func New(server string) (*Proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Proxy{server: server, listener: listener, conns: map[net.Conn]struct{}{}}
	p.changed = sync.NewCond(&p.mu)
	p.running.Go(p.accept)
	return p, nil
}

// Addr returns the proxy's own address.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Silence holds back all data in a direction if silent is true, and lets it flow again otherwise.
// The connections stay open.
func (p *Proxy) Silence(d Direction, silent bool) {
	p.set(func() { p.silent[d] = silent })
}

// Share limits a direction to a bandwidth. All connections that use the same Bandwidth share it,
// even across proxies.
func (p *Proxy) Share(d Direction, b *Bandwidth) {
	p.set(func() { p.bandwidth[d] = b })
}

// Cut resets all connections.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		reset(c)
	}
}

// Close ends the proxy and all its connections.
func (p *Proxy) Close() {
	p.set(func() { p.closed = true })
	p.listener.Close()
	p.Cut()
	p.running.Wait()
}

func (p *Proxy) set(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed.Broadcast()
}

func reset(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		_ = t.SetLinger(0)
	}
	c.Close()
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", p.server)
		if err != nil {
			reset(client)
			continue
		}
		p.mu.Lock()
		if p.closed {
			reset(client)
			reset(server)
		}
		p.conns[client], p.conns[server] = struct{}{}, struct{}{}
		p.mu.Unlock()
		p.running.Go(func() { p.pass(ToServer, client, server) })
		p.running.Go(func() { p.pass(ToClient, server, client) })
	}
}

// pass passes bytes on in one direction, until one side ends. Then it ends both.
func (p *Proxy) pass(d Direction, from, to net.Conn) {
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.conns, from)
		delete(p.conns, to)
		from.Close()
		to.Close()
	}()
	data := make([]byte, 16<<10)
	for {
		n, err := from.Read(data)
		if err != nil {
			return
		}
		p.mu.Lock()
		for p.silent[d] && !p.closed {
			p.changed.Wait()
		}
		bandwidth := p.bandwidth[d]
		p.mu.Unlock()
		if bandwidth != nil {
			bandwidth.pass(n)
		}
		if _, err := to.Write(data[:n]); err != nil {
			return
		}
	}
}
