package remoting_test

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/hosttest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/remoting"
)

// A site is an actor system on a host of a network. Its actor "sink" counts its messages.
type site struct {
	*host
	at   *hosttest.Host
	port hosttest.Port

	received, connects, losses atomic.Int64
}

// A setup returns the options of remoting, as a guide shows them.
type setup func(t *testing.T, s *site, certDir string) []remote.ConfigOption

func prepared(*testing.T, *site, string) []remote.ConfigOption {
	return []remote.ConfigOption{remoting.Prepare}
}

// unprepared is a program that has only Proto.Actor's defaults.
func unprepared(*testing.T, *site, string) []remote.ConfigOption { return nil }

func preparedWithTLS(t *testing.T, _ *site, certDir string) []remote.ConfigOption {
	file := func(name string) string { return filepath.Join(certDir, name) }
	return []remote.ConfigOption{func(config *remote.Config) {
		check(t, requireTLS(config, file("host.crt"), file("host.key"), file("ca.crt")))
	}, remoting.Prepare}
}

func sharedPort(t *testing.T, s *site, _ string) []remote.ConfigOption {
	conns, err := raftremote.New(
		raftremote.Config{Listen: s.port.Listen, Advertise: s.port.Advertised, Insecure: true})
	check(t, err)
	check(t, conns.Attach(s.system))
	t.Cleanup(func() { _ = conns.Stop(context.Background()) })
	return conns.Options()
}

func sharedPortThenPrepare(t *testing.T, s *site, _ string) []remote.ConfigOption {
	return append(sharedPort(t, s, ""), remoting.Prepare)
}

func prepareThenSharedPort(t *testing.T, s *site, _ string) []remote.ConfigOption {
	return append(prepared(t, s, ""), sharedPort(t, s, "")...)
}

// startSites starts a site for each setup, 30 ms apart. Like startHosts, it must be the only user
// of gRPC in its process. All sites share the name server of the first one.
func startSites(t *testing.T, lookupDelay time.Duration, setups ...setup) (sites []*site) {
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
		s := newSite(t, at)
		options := append(setups[k](t, s, certDir), remote.WithAdvertisedHost(s.port.Advertised))
		s.start(t, configAt(s.port.Listen, options...))
		sites = append(sites, s)
	}
	return sites
}

func newSite(t *testing.T, at *hosttest.Host) *site {
	s := &site{host: new(host), at: at, port: at.NewPort()}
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

func (s *site) start(t *testing.T, config *remote.Config) {
	s.remote = remote.NewRemote(s.system, config)
	s.remote.Start()
	s.at.Up()
	t.Cleanup(func() {
		if s.remote.Shutdown(false); t.Failed() {
			t.Logf("%s:\n%s", s.at.Name, &s.log)
		}
	})
	// The server rejects this client, after it has read gRPC's logger for the last time.
	conn, err := net.Dial("tcp", s.port.Listen)
	check(t, err)
	defer conn.Close()
	_, err = conn.Write([]byte("GET / HTTP/1.1\r\nHost: test\r\n\r\n"))
	check(t, err)
	for err == nil {
		_, err = conn.Read(make([]byte, 1024))
	}
	_, err = s.system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*wrapperspb.BytesValue); ok {
			s.received.Add(1)
		}
	}), "sink")
	check(t, err)
}

func (s *site) sink() *actor.PID { return actor.NewPID(s.port.Advertised, "sink") }

func (s *site) send(to *site, message proto.Message) { s.system.Root.Send(to.sink(), message) }

// sendFor sends a message every 10 ms, and returns their number.
func (s *site) sendFor(to *site, d time.Duration) (count int64) {
	for began := time.Now(); time.Since(began) < d; time.Sleep(10 * time.Millisecond) {
		s.send(to, wrapperspb.Bytes(nil))
		count++
	}
	return count
}

// reach sends messages until one arrives.
func (s *site) reach(t *testing.T, to *site) {
	t.Helper()
	before := to.received.Load()
	eventually(t, "a message to "+to.at.Name, func() bool {
		s.send(to, wrapperspb.Bytes(nil))
		return to.received.Load() > before
	})
}

func (s *site) awaitReceived(t *testing.T, want int64) {
	t.Helper()
	eventually(t, "all messages", func() bool { return s.received.Load() >= want })
}

// reportLoss publishes the event with which Proto.Cluster drops a former process at an address.
func (s *site) reportLoss(of *site) {
	s.system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: of.port.Advertised})
}
