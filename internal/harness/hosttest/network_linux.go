package hosttest

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
)

// A Network connects some hosts until the end of its test. Call its methods, and those of its
// hosts, on the test's goroutine.
type Network struct {
	Hosts []*Host

	t         testing.TB
	roundTrip time.Duration
	running   sync.WaitGroup

	mu     sync.Mutex
	relays map[*relay]struct{} // guarded by mu; nil after the test
}

// A Host has a name, and the ports of one process.
type Host struct {
	Name string

	network    *Network
	index      int
	nameServer *nameServer
	ports      []netip.AddrPort // at which the process listens
	listeners  []*net.TCPListener
	generation int // counts the replacements; guarded by network.mu
}

// A Port has the address at which a process listens, and the one by which the others reach it.
type Port struct{ Listen, Advertised string }

// NewNetwork returns hosts that are down.
func NewNetwork(t testing.TB, hosts int, roundTrip time.Duration) *Network {
	n := &Network{t: t, roundTrip: roundTrip, relays: map[*relay]struct{}{}}
	for k := range hosts {
		name := fmt.Sprintf("host%d.test", k+1)
		n.Hosts = append(n.Hosts, &Host{Name: name, network: n, index: k})
	}
	for _, h := range n.Hosts {
		h.nameServer = startNameServer(h)
	}
	t.Cleanup(n.close)
	return n
}

func (n *Network) close() {
	for _, h := range n.Hosts {
		h.Down()
		h.nameServer.conn.Close()
	}
	n.mu.Lock()
	for r := range n.relays {
		r.reset()
		r.release()
	}
	n.relays = nil
	n.mu.Unlock()
	n.running.Wait()
}

// route returns the IP address at which one host reaches another.
func (n *Network) route(from, to *Host) netip.Addr {
	n.mu.Lock()
	defer n.mu.Unlock()
	ip := [4]byte{127, byte(1 + from.index), byte(to.index), byte(1 + to.generation)}
	return netip.AddrFrom4(ip)
}

func (n *Network) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatalf("hosttest: %v", err)
	}
}

// NewPort adds a port to a host that is down.
func (h *Host) NewPort() Port {
	at := netip.MustParseAddrPort(proxytest.FreeAddress(h.network.t))
	h.ports = append(h.ports, at)
	return Port{Listen: at.String(), Advertised: fmt.Sprintf("%s:%d", h.Name, at.Port())}
}

// AddressFrom returns the address to which a different host resolves the name of a port. A test's
// own proxy can listen there while the host is down.
func (h *Host) AddressFrom(from *Host, port Port) string {
	number := netip.MustParseAddrPort(port.Listen).Port()
	return netip.AddrPortFrom(h.network.route(from, h), number).String()
}

// Up lets the host accept connections.
func (h *Host) Up() {
	n, config := h.network, new(net.ListenConfig)
	config.SetMultipathTCP(false) // its sockets take no filter
	for _, from := range n.Hosts {
		for _, server := range h.ports {
			at := netip.AddrPortFrom(n.route(from, h), server.Port())
			listener, err := config.Listen(n.t.Context(), "tcp", at.String())
			n.check(err)
			l := listener.(*net.TCPListener)
			h.listeners = append(h.listeners, l)
			n.running.Go(func() { n.accept(l, from, h, server) })
		}
	}
}

// Down makes the host refuse connections, as it does without its process.
func (h *Host) Down() {
	for _, l := range h.listeners {
		l.Close()
	}
	h.listeners = nil
}

// Cut drops the packets of the host's connections, and of attempts to connect to it, until Rejoin.
// The other hosts do not notice if its process ends meanwhile, so the host seems to have vanished.
func (h *Host) Cut() {
	for _, r := range h.relays() {
		r.hold()
	}
	// The proxy would repeat its unacknowledged bytes, which the peer would take for signs of life.
	time.Sleep(250 * time.Millisecond)
	h.filter(dropPackets)
}

// Rejoin ends a cut.
func (h *Host) Rejoin() {
	h.filter(passPackets)
	for _, r := range h.relays() {
		r.release()
	}
}

// Replace moves the name of a host that is cut off to a new IP address, at which the host is down.
func (h *Host) Replace() {
	n, silent := h.network, h.listeners
	n.mu.Lock()
	h.generation++
	n.mu.Unlock()
	h.listeners = nil
	n.t.Cleanup(func() {
		for _, l := range silent {
			l.Close()
		}
	})
}

func (h *Host) filter(set func(socket) error) {
	for _, l := range h.listeners {
		h.network.check(set(l))
	}
	for _, r := range h.relays() {
		_, _ = set(r.client), set(r.server) // a connection may have just ended
	}
}

// relays returns the connections from and to the host.
func (h *Host) relays() (found []*relay) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	for r := range h.network.relays {
		if slices.Contains(r.ends[:], h) {
			found = append(found, r)
		}
	}
	return found
}
