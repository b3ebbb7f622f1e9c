package proxytest

import (
	"context"
	"net"
	"sync"
	"time"
)

// A Condition is the state of the direction from one host to another. The zero value has no fault.
type Condition struct {
	// IsSilent holds back the bytes and the ends of connections, until the condition changes.
	IsSilent bool
	// Delay is the time that bytes take. A new connection first waits for a round trip.
	Delay time.Duration
	// Bandwidth is nil if the rate is unlimited.
	Bandwidth *Bandwidth
}

// A route is the direction from one host to another.
type route struct{ from, to string }

// A Network passes connections on between hosts, which it knows by any names. It is safe for
// concurrent use. Conditions affect existing connections and new ones.
type Network struct {
	// inflightMax is the number of reads that each direction of a connection queues.
	inflightMax int
	running     sync.WaitGroup

	mu          sync.Mutex
	changed     *sync.Cond
	conditions  map[route]Condition      // guarded by mu
	connections map[*Connection]struct{} // guarded by mu
	listeners   []*net.TCPListener       // guarded by mu
	isClosed    bool                     // guarded by mu
}

// NewNetwork returns a network without faults. Its queues are so long that a delay hardly limits
// the throughput.
func NewNetwork() *Network { return newNetwork(256) }

func newNetwork(inflightMax int) *Network {
	n := &Network{
		inflightMax: inflightMax,
		conditions:  map[route]Condition{}, connections: map[*Connection]struct{}{},
	}
	n.changed = sync.NewCond(&n.mu)
	return n
}

// Listen passes the connections to an address on to the server of a host. Closing the listener
// refuses further connections, as a host without its process does, and leaves the open ones alone.
func (n *Network) Listen(
	address, host, server string, identify Identify,
) (*net.TCPListener, error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false) // its sockets take no packet filter
	l, err := config.Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	listener := l.(*net.TCPListener)
	n.change(func() { n.listeners = append(n.listeners, listener) })
	n.running.Go(func() { n.accept(listener, host, server, identify) })
	return listener, nil
}

// Set gives a condition to the direction from each of some hosts to each of others.
func (n *Network) Set(from, to []string, c Condition) {
	n.change(func() {
		for _, sender := range from {
			for _, receiver := range to {
				n.conditions[route{sender, receiver}] = c
			}
		}
	})
}

// Heal ends all conditions.
func (n *Network) Heal() { n.change(func() { clear(n.conditions) }) }

// Connections returns the open connections from and to a host.
func (n *Network) Connections(host string) (found []*Connection) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.connections {
		if c.to == host || c.from == host {
			found = append(found, c)
		}
	}
	return found
}

// Reset resets all connections from and to a host.
func (n *Network) Reset(host string) {
	for _, c := range n.Connections(host) {
		n.change(c.resetLocked)
	}
}

// Close closes all listeners, resets all connections, and waits for their goroutines.
func (n *Network) Close() {
	n.change(func() {
		n.isClosed = true
		for _, l := range n.listeners {
			l.Close()
		}
		for c := range n.connections {
			c.resetLocked()
		}
	})
	n.running.Wait()
}

func (n *Network) accept(l *net.TCPListener, host, server string, identify Identify) {
	for {
		accepted, err := l.AcceptTCP()
		if err != nil {
			return
		}
		dialed, err := net.Dial("tcp", server)
		if err != nil {
			reset(accepted)
			continue
		}
		c := &Connection{Client: accepted, Server: dialed.(*net.TCPConn), network: n, to: host}
		n.change(func() {
			n.connections[c] = struct{}{}
			if n.isClosed {
				c.resetLocked()
			}
		})
		n.running.Go(func() {
			c.run(identify)
			n.change(func() { delete(n.connections, c) })
		})
	}
}

func (n *Network) condition(r route) Condition {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conditions[r]
}

func (n *Network) update(r route, edit func(*Condition)) {
	n.change(func() {
		c := n.conditions[r]
		edit(&c)
		n.conditions[r] = c
	})
}

// change runs edit under the lock, and wakes the connections that wait.
func (n *Network) change(edit func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	edit()
	n.changed.Broadcast()
}
