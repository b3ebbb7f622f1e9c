package proxytest

import "net"

// The hosts in the network of a Proxy.
const clientHost, serverHost = "client", "server"

// A Direction is a direction of a connection.
type Direction int

const (
	// ToServer is the direction from the client to the server.
	ToServer Direction = iota
	// ToClient is the direction from the server to the client.
	ToClient
)

func (d Direction) route() route {
	if d == ToServer {
		return route{clientHost, serverHost}
	}
	return route{serverHost, clientHost}
}

// A Proxy passes connections on to a server. It has no queue, so a fault soon blocks the sender.
// Its methods are safe for concurrent use. Faults affect existing connections and new ones.
type Proxy struct {
	network  *Network
	listener *net.TCPListener
}

// New returns a proxy for the server at an address.
func New(server string) (*Proxy, error) {
	network := newNetwork(0)
	listener, err := network.Listen("127.0.0.1:0", serverHost, server, From(clientHost))
	if err != nil {
		return nil, err
	}
	return &Proxy{network, listener}, nil
}

// Addr returns the proxy's own address.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Silence holds back all data in a direction if silent is true, and lets it flow again otherwise.
// The connections stay open.
func (p *Proxy) Silence(d Direction, silent bool) {
	p.network.update(d.route(), func(c *Condition) { c.IsSilent = silent })
}

// Share limits a direction to a bandwidth. All connections that use the same Bandwidth share it,
// even across proxies.
func (p *Proxy) Share(d Direction, b *Bandwidth) {
	p.network.update(d.route(), func(c *Condition) { c.Bandwidth = b })
}

// Cut resets all connections.
func (p *Proxy) Cut() { p.network.Reset(serverHost) }

// Close ends the proxy and all its connections.
func (p *Proxy) Close() { p.network.Close() }
