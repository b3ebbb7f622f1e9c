package remoting_test

import (
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting"
)

const patience = time.Minute

// A host is an actor system with remoting, which advertises the address of a proxy.
type host struct {
	system *actor.ActorSystem
	remote *remote.Remote
	proxy  *proxytest.Proxy
	log    proctest.Log
}

// startHosts starts all hosts of a test, which must be the only user of gRPC in its process.
// Remoting replaces gRPC's logger at its start, which is a data race unless all servers are idle.
func startHosts(t *testing.T, count int, options ...remote.ConfigOption) (hosts []*host) {
	for range count {
		h, address := new(host), proxytest.FreeAddress(t)
		logger := slog.New(slog.NewTextHandler(&h.log, nil))
		h.system = actor.NewActorSystem(
			actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return logger }))
		var err error
		h.proxy, err = proxytest.New(address)
		check(t, err)
		h.remote = remote.NewRemote(h.system,
			configAt(address, append(options, remote.WithAdvertisedHost(h.proxy.Addr()))...))
		h.remote.Start()
		t.Cleanup(func() {
			h.kill()
			if t.Failed() {
				t.Log(h.log.String())
			}
		})
		conn, err := net.Dial("tcp", address)
		check(t, err)
		defer conn.Close()
		defer conn.Write([]byte{0})         // the race detector sees a write, but not a close
		_, err = conn.Read(make([]byte, 1)) // the server now waits for this client
		check(t, err)
		hosts = append(hosts, h)
	}
	return hosts
}

func configAt(address string, options ...remote.ConfigOption) *remote.Config {
	at := netip.MustParseAddrPort(address)
	return remote.Configure(at.Addr().String(), int(at.Port()), options...)
}

func (h *host) kill() {
	h.proxy.Close()
	h.remote.Shutdown(false)
}

func (h *host) startTransport(t *testing.T) *remoting.Transport {
	transport, err := remoting.New(h.system, h.remote)
	check(t, err)
	t.Cleanup(func() { _ = transport.Stop(t.Context()) }) // at once, because the context has ended
	return transport
}

// A stub takes the place of a member, and counts the transport's calls.
type stub struct {
	*host
	transport *remoting.Transport
	link      node.Link
	id        node.ID

	heartbeats, entries, stops, losses, tooLarge atomic.Int64
	// replies has the reply function of each forwarded request.
	replies chan func([]byte)
}

// startPair returns two members that have heard from each other.
func startPair(t *testing.T) (a, b *stub) {
	hosts := startHosts(t, 2, remoting.Prepare)
	a, b = newStub(t, hosts[0], 1), newStub(t, hosts[1], 2)
	a.reach(t, b)
	b.reach(t, a)
	a.losses.Store(0)
	return a, b
}

func newStub(t *testing.T, h *host, id node.ID) *stub {
	s := &stub{host: h, transport: h.startTransport(t), id: id, replies: make(chan func([]byte), 8)}
	var err error
	s.link, err = s.transport.Register("g", id, s)
	check(t, err)
	return s
}

func (s *stub) send(to *stub, m node.Message) {
	s.link.Send(to.id, to.system.Address(), &node.PeerEnvelope{Messages: []node.Message{m}})
}

func (s *stub) forward(to *stub, size int) *request {
	r := &request{size: size}
	s.link.Send(to.id, to.system.Address(),
		&node.PeerEnvelope{Forwards: []node.ForwardedRequest{r}})
	return r
}

// reach sends heartbeats until one arrives.
func (s *stub) reach(t *testing.T, to *stub) {
	t.Helper()
	before := to.heartbeats.Load()
	waittest.Until(t, "a heartbeat", func() bool {
		s.send(to, &node.Heartbeat{Round: 1})
		return to.heartbeats.Load() > before
	})
}

func entryOf(size int) node.Message {
	return &node.AppendEntries{Entries: []node.Entry{{Index: 1, Data: make([]byte, size)}}}
}

func (s *stub) Deliver(e *node.PeerEnvelope) {
	for _, m := range e.Messages {
		if _, ok := m.(*node.Heartbeat); ok {
			s.heartbeats.Add(1)
		} else {
			s.entries.Add(1)
		}
	}
	if e.Stopped {
		s.stops.Add(1)
	}
}

func (s *stub) Unreachable(node.ID)   { s.losses.Add(1) }
func (s *stub) TooLarge(node.Message) { s.tooLarge.Add(1) }

func (s *stub) NewForward(_ []byte, reply func([]byte)) (node.ForwardedRequest, error) {
	s.replies <- reply
	return new(request), nil
}

// A request is a forwarded one that counts the transport's calls.
type request struct {
	size                     int
	answers, drops, tooLarge atomic.Int64
}

func (r *request) Bytes() int { return r.size }
func (r *request) Drop()      { r.drops.Add(1) }
func (r *request) TooLarge()  { r.tooLarge.Add(1) }

func (r *request) AppendRequest(b []byte) ([]byte, error) {
	return append(b, make([]byte, r.size)...), nil
}

func (r *request) Answer([]byte) error {
	r.answers.Add(1)
	return nil
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func awaitCall(t *testing.T, want string, count *atomic.Int64) {
	t.Helper()
	waittest.Until(t, want, func() bool { return count.Load() > 0 })
}
