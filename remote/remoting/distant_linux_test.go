package remoting_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"golang.org/x/net/http2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/waittest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/remoting"
)

// A distantHost is an actor system on a host of a network. Its actor "sink" counts its messages.
type distantHost struct {
	*host
	at   *hosttest.Host
	port hosttest.Port
	// greeting is the beginning of a handshake, which the server answers.
	greeting []byte

	received, connects, losses atomic.Int64
}

// A setup returns the options of remoting, as a guide shows them.
type setup func(t *testing.T, s *distantHost, certDir string) []remote.ConfigOption

func prepared(*testing.T, *distantHost, string) []remote.ConfigOption {
	return []remote.ConfigOption{remoting.Prepare}
}

// unprepared is a program that has only Proto.Actor's defaults.
func unprepared(*testing.T, *distantHost, string) []remote.ConfigOption { return nil }

func preparedWithTLS(t *testing.T, s *distantHost, certDir string) []remote.ConfigOption {
	s.greeting = clientHello(t)
	file := func(name string) string { return filepath.Join(certDir, name) }
	return []remote.ConfigOption{func(config *remote.Config) {
		check(t, requireTLS(config, file("host.crt"), file("host.key"), file("ca.crt")))
	}, remoting.Prepare}
}

func sharedPort(t *testing.T, s *distantHost, _ string) []remote.ConfigOption {
	conns, err := raftremote.New(
		raftremote.Config{Listen: s.port.Listen, Advertise: s.port.Advertised, Insecure: true})
	check(t, err)
	check(t, conns.Attach(s.system))
	t.Cleanup(func() { _ = conns.Stop(context.Background()) })
	return conns.Options()
}

func prepareThenSharedPort(t *testing.T, s *distantHost, _ string) []remote.ConfigOption {
	return append(prepared(t, s, ""), sharedPort(t, s, "")...)
}

// startDistantHosts starts a host for each setup, 30 ms apart. Like startHosts, it must be the
// only user of gRPC in its process. All hosts share the name server of the first one.
func startDistantHosts(
	t *testing.T, lookupDelay time.Duration, setups ...setup,
) (hosts []*distantHost) {
	network := hosttest.NewNetwork(t, len(setups), 30*time.Millisecond)
	hosttest.UseNameServer(network.Hosts[0].NameServer(), lookupDelay)
	authority, err := certs.NewAuthority()
	check(t, err)
	certDir, names := t.TempDir(), []string(nil)
	for _, h := range network.Hosts {
		names = append(names, h.Name)
	}
	check(t, authority.WriteFiles(certDir, "host", "raft://test/host", names...))

	for k, at := range network.Hosts {
		s := newDistantHost(t, at)
		options := append(setups[k](t, s, certDir), remote.WithAdvertisedHost(s.port.Advertised))
		defer s.start(t, configAt(s.port.Listen, options...))()
		hosts = append(hosts, s)
	}
	return hosts
}

func newDistantHost(t *testing.T, at *hosttest.Host) *distantHost {
	s := &distantHost{host: new(host), at: at, port: at.NewPort()}
	s.greeting = []byte(http2.ClientPreface)
	logger := slog.New(slog.NewTextHandler(&s.log, nil))
	s.system = actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return logger }))
	s.system.EventStream.Subscribe(func(event any) {
		switch event.(type) {
		case *remote.EndpointConnectedEvent:
			s.connects.Add(1)
		case *remote.EndpointTerminatedEvent:
			s.losses.Add(1)
		}
	})
	return s
}

// start keeps the server idle until release, so that further hosts can start without a data race.
func (s *distantHost) start(t *testing.T, config *remote.Config) (release func()) {
	s.remote = remote.NewRemote(s.system, config)
	s.remote.Start()
	s.at.Up()
	t.Cleanup(func() {
		if s.remote.Shutdown(false); t.Failed() {
			t.Logf("%s:\n%s", s.at.Name, &s.log)
		}
	})
	_, err := s.system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*wrapperspb.BytesValue); ok {
			s.received.Add(1)
		}
	}), "sink")
	check(t, err)

	conn, err := net.Dial("tcp", s.port.Listen)
	check(t, err)
	_, err = conn.Write(s.greeting)
	check(t, err)
	_, err = conn.Read(make([]byte, 1)) // the server now waits for this client
	check(t, err)
	return func() {
		_, _ = conn.Write([]byte{0}) // the race detector sees a write, but not a close
		conn.Close()
	}
}

// clientHello returns the first message of a TLS client.
func clientHello(t *testing.T) []byte {
	client, server := net.Pipe()
	defer server.Close()
	go tls.Client(client, &tls.Config{ServerName: "test"}).Handshake()
	hello := make([]byte, 16<<10)
	n, err := server.Read(hello)
	check(t, err)
	return hello[:n]
}

func (s *distantHost) sink() *actor.PID { return actor.NewPID(s.port.Advertised, "sink") }

func (s *distantHost) send(to *distantHost, m proto.Message) { s.system.Root.Send(to.sink(), m) }

// sendFor sends a message every 10 ms, and returns their number.
func (s *distantHost) sendFor(to *distantHost, d time.Duration) (count int64) {
	for began := time.Now(); time.Since(began) < d; time.Sleep(10 * time.Millisecond) {
		s.send(to, wrapperspb.Bytes(nil))
		count++
	}
	return count
}

// reach sends messages until one arrives.
func (s *distantHost) reach(t *testing.T, to *distantHost) {
	t.Helper()
	before := to.received.Load()
	waittest.Until(t, "a message to "+to.at.Name, func() bool {
		s.send(to, wrapperspb.Bytes(nil))
		return to.received.Load() > before
	})
}

func (s *distantHost) awaitReceived(t *testing.T, want int64) {
	t.Helper()
	waittest.Until(t, "all messages", func() bool { return s.received.Load() >= want })
}

// reportLoss publishes the event with which Proto.Cluster drops a former process at an address.
func (s *distantHost) reportLoss(of *distantHost) {
	s.system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: of.port.Advertised})
}
