//go:build !race

package remotetest

import (
	"crypto/tls"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// A port starts a Remote and Proto.Actor's remoting in a system.
type port func(*testing.T, *actor.ActorSystem, raftremote.Config) *raftremote.Remote

// ports are the two kinds of port at which plain remoting reaches a member through the filter.
var ports = map[string]port{
	"shared": func(t *testing.T, s *actor.ActorSystem, c raftremote.Config) *raftremote.Remote {
		r, err := startWithRemoting(s, c)
		check(t, err)
		return r
	},
	"own": func(t *testing.T, s *actor.ActorSystem, c raftremote.Config) *raftremote.Remote {
		r, err := raftremote.Start(startRemoting(t, s), c)
		check(t, err)
		return r
	},
}

// atEachPort runs a test for each kind of port, in a process of its own.
func atEachPort(t *testing.T, test func(*testing.T, *actor.ActorSystem, *raftremote.Remote)) {
	t.Parallel()
	for name, start := range ports {
		t.Run(name, func(t *testing.T) {
			if proctest.IsAlone(t) {
				s := newSystem()
				cfg := raftremote.Config{Listen: proxytest.FreeAddress(t), Insecure: true}
				test(t, s, start(t, s, cfg))
			}
		})
	}
}

func memberAt(r *raftremote.Remote) *actor.PID { return actor.NewPID(r.Address(), "raft/g/1") }

func TestRemotingMayPingAtAnyRate(t *testing.T) {
	atEachPort(t, func(t *testing.T, _ *actor.ActorSystem, r *raftremote.Remote) {
		conn, err := net.Dial("tcp", r.Address())
		check(t, err)
		defer conn.Close()
		_, err = conn.Write([]byte(http2.ClientPreface))
		check(t, err)
		frames := http2.NewFramer(conn, conn)
		check(t, frames.WriteSettings())
		for range 10 { // by default, gRPC closes the connection after the fourth ping
			check(t, frames.WritePing(false, [8]byte{}))
			for isAnswered := false; !isAnswered; {
				frame, err := frames.ReadFrame()
				check(t, err)
				if goAway, ok := frame.(*http2.GoAwayFrame); ok {
					t.Fatalf("the member closes the connection: %s", goAway.DebugData())
				}
				_, isAnswered = frame.(*http2.PingFrame)
			}
		}
	})
}

func TestPingsRevealAFrozenMember(t *testing.T) {
	sampletest.SkipUnlessAll(t) // gRPC waits at least 10 s for its first ping
	if !proctest.IsAlone(t) {
		return
	}
	address, system := proxytest.FreeAddress(t), newSystem()
	p := startMember(t, memberConfig{
		ID: 1, Listen: address, Advertise: address, Founders: []string{address}, Remoting: true,
	})
	remote.NewRemote(system, remote.Configure("127.0.0.1", 0, remote.WithDialOptions(
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{ // as in docs/programming/protoactor.md
			Time: 10 * time.Second, Timeout: 5 * time.Second,
		}),
	))).Start()
	watcher := newProbe(system)
	watcher.watch(t, p.pid())
	p.Pause()
	time.Sleep(10 * time.Second) // until the first ping
	expect[*actor.Terminated](t, watcher)
}

func TestARequestBeforeTheMembersStartCanBeRepeated(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		sender := newProbe(startRemoting(t, newSystem()))
		for _, request := range []any{
			&raft.Propose{}, &raft.OpenSession{}, &raft.Query{}, &raft.Subscribe{},
			&raft.AwaitReady{}, &raft.GetStatus{},
		} {
			sender.request(memberAt(r), request)
			got := expect[*raft.Rejected](t, sender)
			if got.Code != raft.Code_STOPPED || got.Outcome != raft.Outcome_NOT_APPLIED ||
				got.RetryAfterMs == 0 {
				t.Errorf("%T: got %v, want STOPPED, NOT_APPLIED and a pause", request, got)
			}
		}
		sender.request(memberAt(r), &raft.TakeSnapshot{})
		if got := expect[*raft.Rejected](t, sender); got.Code != raft.Code_DENIED {
			t.Errorf("administration: got %v, want DENIED", got)
		}
		openSum(t, s, "g", raftactor.Options{Remote: r})
		sender.watch(t, memberAt(r))
	})
}

// The filter checks a run of like requests once, and delivers them unless remoting has to deliver
// an earlier message of their batch.
func TestTheRequestsOfAMixedBatchKeepTheirMemberAndTheirOrder(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		const count = 300
		openSum(t, s, "g", raftactor.Options{Remote: r})
		sender := newProbe(startRemoting(t, newSystem()))
		sender.system.Root.Send(sender.pid, func(ctx actor.Context) {
			for tag := range uint64(count) {
				ctx.Request(memberAt(r), &raft.Propose{Command: []byte("1"), Tag: tag})
				switch tag % 100 {
				case 10:
					missing := actor.NewPID(r.Address(), "raft/missing/1")
					ctx.Send(missing, &raft.Propose{Command: []byte("1000")})
				case 20:
					ctx.Send(actor.NewPID(r.Address(), "application"), &raft.GetStatus{})
				}
			}
		})
		var last uint64
		for tag := range uint64(count) {
			got := expect[*raft.Proposed](t, sender)
			if got.Tag != tag || last != 0 && got.Index != last+1 {
				t.Fatalf("got %v, want the tag %d right after the index %d", got, tag, last)
			}
			last = got.Index
		}
	})
}

// expectNoEffect sends requests of each kind that has an effect, and then a command without a
// sender. Only that command may reach the log.
func expectNoEffect(t *testing.T, v *sum, member *actor.PID, sender *probe) {
	t.Helper()
	before, err := v.Status(patient(t))
	check(t, err)
	sender.request(member, &raft.Propose{Command: []byte("10")})
	sender.request(member, &raft.OpenSession{})
	sender.request(member, &raft.Subscribe{})
	sender.system.Root.Send(sender.pid, func(ctx actor.Context) {
		ctx.Send(member, &raft.Subscribe{Subscriber: ctx.Self()})
		ctx.Send(member, &raft.Propose{Command: []byte("100")})
	})
	for ctx, total := patient(t), 0; total < 100; time.Sleep(10 * time.Millisecond) {
		check(t, v.Read(ctx, func(state *int) { total = *state }))
	}
	after, err := v.Status(patient(t))
	check(t, err)
	if entries := after.LastIndex - before.LastIndex; entries != 1 || after.GetSubscribers() != 0 {
		t.Errorf("got %d entries and %d subscribers, want 1 and 0", entries, after.GetSubscribers())
	}
}

func TestASenderThatCannotBeDialedHasNoEffect(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		v, system := openSum(t, s, "g", raftactor.Options{Remote: r}), newSystem()
		closed := remote.WithAdvertisedHost(proxytest.FreeAddress(t))
		remote.NewRemote(system, remote.Configure("127.0.0.1", 0, closed)).Start()
		expectNoEffect(t, v, memberAt(r), newProbe(system))
	})
}

// The PID of such an actor has no address, so that a reply would stay in the member's system.
func TestASenderThatIsOlderThanItsRemotingCountsAsNone(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		v, sender := openSum(t, s, "g", raftactor.Options{Remote: r}), newProbe(newSystem())
		startRemoting(t, sender.system)
		sender.request(memberAt(r), &raft.Subscribe{})
		sender.request(memberAt(r), &raft.Query{})
		for range 3 {
			sender.request(memberAt(r), &raft.Propose{Command: []byte("1")})
		}
		for ctx, total := patient(t), 0; total < 3; time.Sleep(10 * time.Millisecond) {
			check(t, v.Read(ctx, func(state *int) { total = *state }))
		}
		if status, err := v.Status(patient(t)); err != nil || status.GetSubscribers() != 0 {
			t.Errorf("got %d subscribers and %v, want none", status.GetSubscribers(), err)
		}
	})
}

func TestASenderIsServedWhileItCanBeDialed(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		v, system := openSum(t, s, "g", raftactor.Options{Remote: r}), newSystem()
		own := netip.MustParseAddrPort(proxytest.FreeAddress(t))
		proxy, err := proxytest.New(own.String())
		check(t, err)
		defer proxy.Close()
		remote.NewRemote(system, remote.Configure("127.0.0.1", int(own.Port()),
			remote.WithAdvertisedHost(proxy.Addr()))).Start()
		sender, lost := newProbe(system), make(chan struct{}, 10)
		sender.watch(t, memberAt(r))

		s.EventStream.Subscribe(func(event any) {
			if _, ok := event.(*remote.EndpointTerminatedEvent); ok {
				lost <- struct{}{}
			}
		})
		proxy.Silence(proxytest.ToServer, true)
		proxy.Cut()
		<-lost
		expectNoEffect(t, v, memberAt(r), sender)

		proxy.Silence(proxytest.ToServer, false)
		for ctx := patient(t); ; time.Sleep(50 * time.Millisecond) {
			check(t, ctx.Err())
			future := system.Root.RequestFuture(memberAt(r), &raft.Propose{Command: []byte("1")},
				time.Second)
			reply, _ := future.Result()
			if _, ok := reply.(*raft.Proposed); ok {
				return
			}
		}
	})
}

// The member verifies the sender's certificate as that of a server when it dials for a reply.
func TestALargeStateIsReadAtEachPort(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		const size = 12 << 20 // three times the largest frame of remoting
		setSize := func(state *string, size int) (int, error) {
			*state = strings.Repeat("x", size)
			return size, nil
		}
		v, err := raftactor.Open(s, "g", alone(raftactor.Options{Remote: r}), setSize)
		check(t, err)
		defer v.Close(patient(t))
		_, err = v.Propose(patient(t), size)
		check(t, err)
		far, err := raftactor.Connect(startRemoting(t, newSystem()), "g", s.Address(),
			raftactor.Options{Insecure: true}, setSize)
		check(t, err)
		defer far.Close(patient(t))
		check(t, far.Read(patient(t), func(state *string) {
			if len(*state) != size {
				t.Errorf("got %d bytes, want %d", len(*state), size)
			}
		}))
	})
}

func TestAPlainSenderNeedsACertificateForItsHost(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	one, _ := twoCertificates(t)
	s := newSystem()
	r, err := startWithRemoting(s,
		raftremote.Config{Listen: proxytest.FreeAddress(t), TLS: loadTLS(one)})
	check(t, err)
	v := openSum(t, s, "g", raftactor.Options{Remote: r})
	authority, err := certs.OpenAuthority(filepath.Dir(one))
	check(t, err)
	newSender := func(hosts ...string) *probe {
		certificate, key, err := authority.Issue("raft://c", hosts...)
		check(t, err)
		pair, err := tls.X509KeyPair(certificate, key)
		check(t, err)
		pool, system := loadTLS(one).Authorities, newSystem()
		both := credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool,
			ClientAuth: tls.RequireAndVerifyClientCert,
		})
		remote.NewRemote(system, remote.Configure("127.0.0.1", 0,
			remote.WithDialOptions(grpc.WithTransportCredentials(both)),
			remote.WithServerOptions(grpc.Creds(both)))).Start()
		return newProbe(system)
	}
	newSender("127.0.0.1").watch(t, memberAt(r))
	expectNoEffect(t, v, memberAt(r), newSender())
}
