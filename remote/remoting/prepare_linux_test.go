package remoting_test

import (
	"context"
	"net"
	"runtime/pprof"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/remote/remoting"
)

// eachPair runs a test for each sender and receiver, in a process of its own.
func eachPair(t *testing.T, pairs map[string][2]setup, test func(t *testing.T, a, b *distantHost)) {
	t.Parallel()
	for name, pair := range pairs {
		t.Run(name, func(t *testing.T) {
			if proctest.IsAlone(t) {
				hosts := startDistantHosts(t, 0, pair[:]...)
				test(t, hosts[0], hosts[1])
			}
		})
	}
}

var preparedPair = map[string][2]setup{"prepared": {prepared, prepared}}

// mendedPairs have a sender that reconnects once, and leaks nothing.
var mendedPairs = map[string][2]setup{
	"prepared":             {prepared, prepared},
	"TLS":                  {preparedWithTLS, preparedWithTLS},
	"an unprepared peer":   {prepared, unprepared},
	"only the shared port": {sharedPort, sharedPort},
}

func TestALossCostsOneReconnect(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, mendedPairs, func(t *testing.T, a, b *distantHost) {
		a.reach(t, b)
		// The second report comes while remoting connects, so two writers then have a stream.
		a.reportLoss(b)
		a.sendFor(b, 20*time.Millisecond)
		a.reportLoss(b)
		a.sendFor(b, 2*time.Second)
		a.reach(t, b)
		if connects, losses := a.connects.Load(), a.losses.Load(); connects != 3 || losses != 2 {
			t.Errorf("got %d connections and %d losses, want 3 and 2", connects, losses)
		}
	})
}

// A report would stop the successor, which would drop its messages.
func TestALossIsNotReportedAgainWhileTheSuccessorRetries(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, preparedPair, func(t *testing.T, a, b *distantHost) {
		a.send(b, wrapperspb.Bytes(nil))
		b.awaitReceived(t, 1)
		b.at.Down()
		a.reportLoss(b)
		count := a.sendFor(b, time.Second)
		b.at.Up()
		b.awaitReceived(t, 1+count)
	})
}

// A poison is a message at which remoting's writer panics.
type poison struct{}

func (poison) ProtoReflect() protoreflect.Message { panic("poison") }

func TestRemotingReconnectsAfterItsWriterHasFailed(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, preparedPair, func(t *testing.T, a, b *distantHost) {
		for name, fail := range map[string]func(){
			"a panic":            func() { a.send(b, poison{}) },
			"an oversized frame": func() { a.send(b, wrapperspb.Bytes(make([]byte, 33<<20))) },
			"a frame that cannot be encoded": func() {
				a.system.Root.Send(actor.NewPID(b.port.Advertised, "\xff"), wrapperspb.Bytes(nil))
			},
		} {
			a.reach(t, b)
			a.losses.Store(0)
			fail()
			awaitCall(t, "a loss after "+name, &a.losses)
			b.received.Store(0)
		}
		a.reach(t, b)
	})
}

func TestSystemsThatShareAConfigurationEachNoticeALoss(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	var shared []grpc.DialOption
	first := func(*testing.T, *distantHost, string) []remote.ConfigOption {
		share := func(config *remote.Config) { shared = config.DialOptions }
		return []remote.ConfigOption{remoting.Prepare, share}
	}
	second := func(*testing.T, *distantHost, string) []remote.ConfigOption {
		return []remote.ConfigOption{remote.WithDialOptions(shared...)}
	}
	hosts := startDistantHosts(t, 0, first, second, prepared)
	a, twin, b := hosts[0], hosts[1], hosts[2]
	a.reach(t, b)
	twin.reach(t, b)
	a.send(b, poison{})
	awaitCall(t, "a loss", &a.losses)
}

func TestAShutdownIsReportedOnce(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t) // Proto.Actor's graceful shutdown has data races
	eachPair(t, preparedPair, func(t *testing.T, a, b *distantHost) {
		a.reach(t, b)
		b.remote.Shutdown(true)
		awaitCall(t, "a loss", &a.losses)
		awaitNoConnection(t)
		if got := a.losses.Load(); got != 1 {
			t.Errorf("got %d losses, want 1", got)
		}
	})
}

// awaitNoConnection waits until the process has no goroutine of a connection that it has dialed.
func awaitNoConnection(t *testing.T) {
	t.Helper()
	waittest.Until(t, "no goroutine of a client", func() bool {
		var stacks strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a Builder has no errors
		return !strings.Contains(stacks.String(), "grpcsync.(*CallbackSerializer)") &&
			!strings.Contains(stacks.String(), "remote.(*endpointWriter)")
	})
}

func TestALatePeerGetsAllMessagesAndADeadOneLeaksNothing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, mendedPairs, func(t *testing.T, a, b *distantHost) {
		b.at.Down()
		count := a.sendFor(b, 2500*time.Millisecond)
		b.at.Up()
		b.awaitReceived(t, count)

		b.at.Down()
		a.reportLoss(b)
		a.send(b, wrapperspb.Bytes(nil))
		awaitNoConnection(t)
	})
}

func TestAServerThatRejectsStreamsLeaksNothing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	rejecting := func(*testing.T, *distantHost, string) []remote.ConfigOption {
		reject := func(any, grpc.ServerStream, *grpc.StreamServerInfo, grpc.StreamHandler) error {
			return net.ErrClosed
		}
		return []remote.ConfigOption{remote.WithServerOptions(grpc.StreamInterceptor(reject))}
	}
	pairs := map[string][2]setup{"a proxy": {prepared, rejecting}}
	eachPair(t, pairs, func(t *testing.T, a, b *distantHost) {
		a.send(b, wrapperspb.Bytes(nil))
		awaitCall(t, "the end of the attempts", &a.losses)
		awaitNoConnection(t)
	})
}

// The name moves while remoting dials the old IP address, which is the worst moment.
func TestAReplacedHostIsReached(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, map[string][2]setup{
		"TLS":                         {preparedWithTLS, preparedWithTLS},
		"an unprepared peer":          {prepared, unprepared},
		"a shared port":               {sharedPort, sharedPort},
		"Prepare, then a shared port": {prepareThenSharedPort, prepareThenSharedPort},
	}, func(t *testing.T, a, b *distantHost) {
		a.reach(t, b)
		b.at.Cut()
		a.send(b, wrapperspb.Bytes(nil))
		awaitCall(t, "the end of the connection", &a.losses)
		a.sendFor(b, 500*time.Millisecond)
		b.at.Replace()
		b.at.Up()
		replaced := time.Now()
		a.reach(t, b)
		if got := time.Since(replaced); got > 20*time.Second {
			t.Errorf("the new host is reached after %v, want at most 20 s", got)
		}
	})
}

// The host has acknowledged all bytes, but has not read them. So gRPC's window is full, and nothing
// waits for an acknowledgement.
func TestABusyHostThatVanishesIsGivenUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, preparedPair, func(t *testing.T, a, b *distantHost) {
		a.reach(t, b)
		time.AfterFunc(50*time.Millisecond, func() {
			a.send(b, wrapperspb.Bytes(make([]byte, 1<<20)))
		})
		b.at.Cut() // it first stalls for a moment
		awaitCall(t, "the end of the connection", &a.losses)
	})
}

func TestACutBelowTheLimitLosesNothing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, setup := range map[string]setup{"prepared": prepared, "a shared port": sharedPort} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			hosts := startDistantHosts(t, 0, setup, setup)
			a, b := hosts[0], hosts[1]
			count := a.sendFor(b, 100*time.Millisecond)
			b.awaitReceived(t, count)
			b.at.Cut()
			count += a.sendFor(b, 5*time.Second)
			b.at.Rejoin()
			b.awaitReceived(t, count)
			if got := a.losses.Load(); got != 0 {
				t.Errorf("got %d losses, want none", got)
			}
		})
	}
}

// A resolver waits 5 s for the first name server, which is as long as the limit for a dial.
func TestMembersConnectWhileTheFirstNameServerIsDown(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts := startDistantHosts(t, 5500*time.Millisecond, preparedWithTLS, preparedWithTLS)
	a, b := newStub(t, hosts[0].host, 1), newStub(t, hosts[1].host, 2)
	hosts[0].send(hosts[1], wrapperspb.Bytes(nil))
	hosts[1].send(hosts[0], wrapperspb.Bytes(nil))
	a.reach(t, b)
	for _, s := range hosts {
		log := s.log.String()
		if strings.Contains(log, "failed") || strings.Contains(log, "lookup") {
			t.Errorf("a dial of %s has failed", s.at.Name)
		}
	}
}

func TestTheProgramsOwnSettingsPrevail(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	var dials atomic.Int64
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		dials.Add(1)
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	own := []remote.ConfigOption{
		remote.WithDialOptions(
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(dial)),
		remote.WithServerOptions(grpc.MaxRecvMsgSize(1 << 20)),
		remote.WithEndpointWriterQueueSize(7),
		remoting.Prepare,
	}
	if got := remote.Configure("", 0, own...); got.EndpointWriterQueueSize != 7 {
		t.Errorf("got a queue of %d messages, want 7", got.EndpointWriterQueueSize)
	}
	withOwn := func(*testing.T, *distantHost, string) []remote.ConfigOption { return own }
	hosts := startDistantHosts(t, 0, withOwn, prepared)
	a, b := hosts[0], hosts[1]
	a.send(b, wrapperspb.Bytes(make([]byte, 31<<20)))
	b.awaitReceived(t, 1)
	b.send(a, wrapperspb.Bytes(make([]byte, 2<<20)))
	awaitCall(t, "a loss at the program's limit", &b.losses)
	if got := dials.Load(); got != 1 {
		t.Errorf("got %d calls of the program's dialer, want 1", got)
	}
}

func TestADifferentSpellingOfTheAddressIsDelivered(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	network := hosttest.NewNetwork(t, 2, 0)
	a, b := newDistantHost(t, network.Hosts[0]), newDistantHost(t, network.Hosts[1])
	advertised := remote.WithAdvertisedHost(a.port.Listen)
	release := a.start(t, configAt(a.port.Listen, advertised, remoting.Prepare))
	b.start(t, configAt(b.port.Listen, remoting.Prepare))()
	release()
	for _, to := range []*distantHost{a, b} {
		address := strings.Replace(to.port.Listen, "127.0.0.1", "localhost", 1)
		a.system.Root.Send(actor.NewPID(address, "sink"), wrapperspb.Bytes(nil))
		to.awaitReceived(t, 1)

		if _, isOf2024 := any(new(remote.MessageBatch).Targets).([]*actor.PID); !isOf2024 {
			continue // later versions drop the Watch of a missing actor
		}
		missing, ended := actor.NewPID(address, "missing"), make(chan *actor.PID, 1)
		a.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(missing)
			case *actor.Terminated:
				ended <- m.Who
			}
		}))
		if got := <-ended; !got.Equal(missing) {
			t.Errorf("got the end of %v, want %v", got, missing)
		}
	}
}

func TestMembersReachAHostThatReplacesALostOne(t *testing.T) {
	sampletest.SkipIfQuick(t)
	eachPair(t, preparedPair, func(t *testing.T, x, y *distantHost) {
		a, b := newStub(t, x.host, 1), newStub(t, y.host, 2)
		a.reach(t, b)
		check(t, b.transport.Stop(t.Context()))
		y.at.Cut()
		y.at.Replace()
		y.at.Up()
		b = newStub(t, y.host, 2)
		a.reach(t, b)
		b.reach(t, a)
	})
}

func TestAShutdownLogsNoErrorAfterItHasReturned(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t) // Proto.Actor's graceful shutdown has data races
	eachPair(t, mendedPairs, func(t *testing.T, a, b *distantHost) {
		a.reach(t, b)
		a.remote.Shutdown(true)
		before := len(a.log.String())
		awaitNoConnection(t)
		if late := a.log.String()[before:]; strings.Contains(late, "level=ERROR") {
			t.Errorf("got the records\n%swant no error", late)
		}
	})
}

func TestPrepareRestoresWhatOtherOptionsHaveReplaced(t *testing.T) {
	sampletest.SkipIfQuick(t)
	twice := func(*testing.T, *distantHost, string) []remote.ConfigOption {
		own := remote.WithServerOptions(grpc.ConnectionTimeout(time.Minute))
		return []remote.ConfigOption{remoting.Prepare, own, remoting.Prepare}
	}
	config := remote.Configure("", 0, remoting.Prepare, remote.WithAdvertisedHost(" a:1"))
	dials, servers := len(config.DialOptions), len(config.ServerOptions)
	remoting.Prepare(config)
	if config.AdvertisedHost != "a:1" || len(config.DialOptions) != dials ||
		len(config.ServerOptions) != servers {
		t.Errorf("got %+v, want the host without its space, and no further options", config)
	}
	pairs := map[string][2]setup{"the server's options": {prepared, twice}}
	eachPair(t, pairs, func(t *testing.T, a, b *distantHost) {
		a.send(b, wrapperspb.Bytes(make([]byte, 5<<20)))
		waittest.Until(t, "an outcome", func() bool {
			return b.received.Load()+a.losses.Load() > 0
		})
		if a.losses.Load() > 0 {
			t.Error("a frame of 5 MiB has broken the connection")
		}
	})
}
