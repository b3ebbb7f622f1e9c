//go:build unix

package faulttest

import (
	"crypto/tls"
	"net"
	"sync"

	"example.com/raftactor/internal/harness/proxytest"
)

// A network has a proxy at the address of each machine. On loopback, only the certificate shows
// which machine has dialed. So a proxy ends TLS, and dials on with the certificate of the dialer.
type network struct {
	*proxytest.Network

	mu       sync.Mutex
	machines map[string]*machine // by certificate; guarded by mu
}

func newNetwork() *network {
	return &network{Network: proxytest.NewNetwork(), machines: map[string]*machine{}}
}

func (n *network) set(from, to []*machine, c proxytest.Condition) {
	n.Set(names(from), names(to), c)
}

// listen starts the proxy of a machine.
func (n *network) listen(to *machine) (net.Listener, error) {
	n.mu.Lock()
	n.machines[string(to.tls.Certificates[0].Certificate[0])] = to
	n.mu.Unlock()
	identify := func(client, server *proxytest.End) (string, error) {
		in := tls.Server(client.Socket, to.tls)
		if err := in.Handshake(); err != nil {
			return "", err
		}
		n.mu.Lock()
		from := n.machines[string(in.ConnectionState().PeerCertificates[0].Raw)]
		n.mu.Unlock()
		out := tls.Client(server.Socket, from.tls)
		client.Reader, client.Writer, server.Reader, server.Writer = in, in, out, out
		return from.Name, nil
	}
	return n.Listen(to.Address, to.Name, to.Listen, identify)
}

func names(machines []*machine) (all []string) {
	for _, m := range machines {
		all = append(all, m.Name)
	}
	return all
}
