package hosttest

import (
	"fmt"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// A Network connects some hosts until the end of its test. Call its methods, and those of its
// hosts, on the test's goroutine.
type Network struct {
	Hosts []*Host

	t           testing.TB
	proxies     *proxytest.Network
	nameServers sync.WaitGroup
	mu          sync.Mutex // guards the generations of the hosts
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
	n := &Network{t: t, proxies: proxytest.NewNetwork()}
	var names []string
	for k := range hosts {
		name := fmt.Sprintf("host%d.test", k+1)
		n.Hosts = append(n.Hosts, &Host{Name: name, network: n, index: k})
		names = append(names, name)
	}
	n.proxies.Set(names, names, proxytest.Condition{Delay: roundTrip / 2})
	for _, h := range n.Hosts {
		h.nameServer = startNameServer(h)
	}
	t.Cleanup(n.close)
	return n
}

// Attach puts a host of a fleet on the host of the network that has the same index. It suits
// [proctest.NewFleet].
func (n *Network) Attach(h *proctest.Host) {
	host := n.Hosts[h.Index]
	link, remoting := host.NewPort(), host.NewPort()
	h.Address, h.Listen = link.Advertised, link.Listen
	h.Remoting, h.RemotingListen = remoting.Advertised, remoting.Listen
	h.NameServer = host.NameServer()
}

func (n *Network) close() {
	n.proxies.Close()
	for _, h := range n.Hosts {
		h.nameServer.conn.Close()
	}
	n.nameServers.Wait()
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

// AddressFrom returns the address to which a different host resolves the port with the address
// listen. A test's own proxy can listen there while the host is down.
func (h *Host) AddressFrom(from *Host, listen string) string {
	number := netip.MustParseAddrPort(listen).Port()
	return netip.AddrPortFrom(h.network.route(from, h), number).String()
}

// Up lets the host accept connections.
func (h *Host) Up() {
	n := h.network
	for _, from := range n.Hosts {
		dialer := proxytest.From(from.Name)
		for _, server := range h.ports {
			at := netip.AddrPortFrom(n.route(from, h), server.Port())
			l, err := n.proxies.Listen(at.String(), h.Name, server.String(), dialer)
			n.check(err)
			h.listeners = append(h.listeners, l)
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
	h.hold(true)
	// The proxy would repeat its unacknowledged bytes, which the peer would take for signs of life.
	time.Sleep(250 * time.Millisecond)
	h.filter(dropPackets)
}

// Rejoin ends a cut.
func (h *Host) Rejoin() {
	h.filter(passPackets)
	h.hold(false)
}

// Replace moves the name of a host that is cut off to a new IP address, at which the host is down.
func (h *Host) Replace() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.generation++
	h.listeners = nil // they stay silent until the end of the test
}

func (h *Host) hold(isHeld bool) {
	for _, c := range h.network.proxies.Connections(h.Name) {
		c.Hold(isHeld)
	}
}

func (h *Host) filter(set func(socket) error) {
	for _, l := range h.listeners {
		h.network.check(set(l))
	}
	for _, c := range h.network.proxies.Connections(h.Name) {
		_, _ = set(c.Client), set(c.Server) // a connection may have just ended
	}
}
