package kubetest

import (
	"fmt"
	"net"
	"net/netip"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	// gateway is the address of the test itself, and of its name server.
	gateway = "10.0.0.1"
	// domain follows the name of a pod and its service.
	domain = "." + namespaceName + ".svc.cluster.local."
	// resolverSettings are those that Kubernetes gives a pod.
	resolverSettings = "nameserver " + gateway + "\noptions ndots:5\n" +
		"search " + namespaceName + ".svc.cluster.local svc.cluster.local cluster.local\n"
)

// A network has a bridge to which the pods are connected, and their name server.
type network struct {
	mu sync.Mutex
	// Guarded by mu.

	links    byte
	records  map[string]netip.Addr
	isSilent bool
}

// A link is a network namespace and its interface at the bridge, which have the same name.
type link struct {
	name string
	ip   netip.Addr
}

func newNetwork(t *testing.T) *network {
	run(t, "sh", "-ec", `ip link set lo up
		ip link add pods address 02:00:00:00:00:01 type bridge
		ip address add $0/24 dev pods
		ip link set pods up`, gateway)
	socket, err := net.ListenPacket("udp", gateway+":53")
	must(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	n := &network{records: map[string]netip.Addr{}}
	go n.serveNames(socket)
	return n
}

// connect returns a link with an IP address that no pod has had.
func (n *network) connect() (link, error) {
	n.mu.Lock()
	n.links++
	l := link{fmt.Sprint("pod", n.links), netip.AddrFrom4([4]byte{10, 0, 0, 1 + n.links})}
	n.mu.Unlock()
	return l, execute("sh", "-ec", `ip netns add $0
		ip link add $0 up master pods type veth peer name eth0 netns $0
		ip -n $0 address add $1/24 dev eth0
		ip -n $0 link set eth0 up
		ip -n $0 link set lo up`, l.name, l.ip.String())
}

// disconnect drops all further packets.
func (l link) disconnect() error { return execute("ip", "link", "set", l.name, "nomaster") }

// setRecord gives a host, such as kv-1.kv, an address. The zero address deletes the record.
func (n *network) setRecord(host string, ip netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.records[host+domain] = ip
}

// setSilent decides whether the name server drops all queries, as one on a lost node does.
func (n *network) setSilent(isSilent bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isSilent = isSilent
}

func (n *network) serveNames(socket net.PacketConn) {
	packet := make([]byte, 1500)
	for {
		size, client, err := socket.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if query.Unpack(packet[:size]) != nil || len(query.Questions) != 1 {
			continue
		}
		if reply := n.answer(query); reply != nil {
			_, _ = socket.WriteTo(reply, client) // the client repeats its query
		}
	}
}

// answer returns the reply to a query, or nil for none.
func (n *network) answer(query dnsmessage.Message) []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := dnsmessage.Message{
		ID: query.ID, Response: true, Authoritative: true,
		Questions: query.Questions,
	}
	question := query.Questions[0]
	switch ip := n.records[question.Name.String()]; {
	case n.isSilent:
		return nil
	case !ip.IsValid():
		reply.RCode = dnsmessage.RCodeNameError
	case question.Type == dnsmessage.TypeA:
		reply.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class},
			Body:   &dnsmessage.AResource{A: ip.As4()},
		}}
	}
	packet, _ := reply.Pack() // its only name comes from a valid message
	return packet
}
