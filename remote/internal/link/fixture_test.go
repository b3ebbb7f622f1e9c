package link

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

// A testSystem is an actor system with a transport and a listener.
type testSystem struct {
	*Transport
	// proxy has the system's address: all others connect there. Benchmarks have none.
	proxy  *proxytest.Proxy
	events chan any
}

func startSystem(t testing.TB, change func(*Config)) *testSystem {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var proxy *proxytest.Proxy
	address := listener.Addr().String()
	if _, isTest := t.(*testing.T); isTest {
		if proxy, err = proxytest.New(address); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(proxy.Close)
		address = proxy.Addr()
	}
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	delivery.Start(system)
	s := &testSystem{proxy: proxy, events: make(chan any, 1000)}
	cfg := Config{
		System: address, Address: address,
		Authorize:     func(Identity, Request) error { return nil },
		QueueBytesMax: 16 << 20, CommandBytesMax: 1 << 20, MembersMax: 1000, ClientsMax: 1000,
		PeerTimeout: time.Second, Actors: system, Logger: system.Logger(), Metrics: &Metrics{},
		Send: func(to *actor.PID, message any) { delivery.Send(system, to, message) },
		Publish: func(event any) {
			select {
			case s.events <- event:
			default:
			}
		},
	}
	if change != nil {
		change(&cfg)
	}
	s.Transport = New(cfg)
	go func() {
		for {
			raw, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				start := make([]byte, len(Preamble))
				if _, err := io.ReadFull(raw, start); err != nil || string(start) != Preamble {
					raw.Close()
					return
				}
				activity := &Activity{Conn: raw}
				s.Accept(activity, activity, Identity{}, func() {})
			}()
		}
	}()
	t.Cleanup(func() {
		listener.Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		s.Close(ctx)
		system.Shutdown()
	})
	return s
}

// nothing is a machine without a state.
type nothing struct{}

func (nothing) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (nothing) Query([]byte) ([]byte, error)       { return nil, nil }
func (nothing) Snapshot() (raft.View, error)       { return nothing{}, nil }
func (nothing) Restore(io.Reader) error            { return nil }
func (nothing) WriteTo(io.Writer) (int64, error)   { return 0, nil }
func (nothing) Release()                           {}

// startGroup starts a group with a member in each system, and waits until it works.
func startGroup(t testing.TB, count int, change func(*raft.Config)) (systems []*testSystem, clients []*raft.Client, pids []*actor.PID) {
	t.Helper()
	var members []raft.Member
	for i := range count {
		systems = append(systems, startSystem(t, nil))
		members = append(members, raft.Member{ID: raft.ID(i + 1), Address: systems[i].cfg.Address})
	}
	for i, s := range systems {
		cfg := raft.Config{
			Group: "g", ID: raft.ID(i + 1), Members: members, Store: raft.NewMemoryStore(), Transport: s.Transport,
			Logger: hclog.NewNullLogger(),
		}
		if change != nil {
			change(&cfg)
		}
		pid, err := raft.Spawn(s.cfg.Actors.Root, cfg, func() raft.Machine { return nothing{} })
		if err != nil {
			t.Fatal(err)
		}
		client := raft.NewClient(s.cfg.Actors, pid)
		clients, pids = append(clients, client), append(pids, pid)
		t.Cleanup(func() {
			client.Close()
			_ = s.cfg.Actors.Root.StopFuture(pid).Wait()
		})
	}
	for _, c := range clients {
		propose(t, c)
	}
	return systems, clients, pids
}

func propose(t testing.TB, c *raft.Client) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.Propose(ctx, []byte("x")); err != nil {
		t.Fatal(err)
	}
}

// A testMember is a registered member that records what it receives.
type testMember struct {
	node.Link
	envelopes   chan *node.PeerEnvelope
	unreachable chan node.ID
	tooLarge    chan node.Message
	// reply is the reply to forwarded requests. If it is nil, there is none.
	reply func(request []byte) []byte
}

func register(t testing.TB, s *testSystem, id node.ID, members ...node.Member) *testMember {
	t.Helper()
	m := &testMember{
		envelopes: make(chan *node.PeerEnvelope, 10_000), unreachable: make(chan node.ID, 10_000),
		tooLarge: make(chan node.Message, 10),
	}
	var err error
	if m.Link, err = s.Register("g", id, m); err != nil {
		t.Fatal(err)
	}
	m.Configure(node.NewConfiguration(members...))
	return m
}

func (m *testMember) Deliver(e *node.PeerEnvelope)  { m.envelopes <- e }
func (m *testMember) Unreachable(id node.ID)        { m.unreachable <- id }
func (m *testMember) TooLarge(message node.Message) { m.tooLarge <- message }

func (m *testMember) NewForward(request []byte, reply func([]byte)) (node.ForwardedRequest, error) {
	if m.reply != nil {
		reply(m.reply(request))
	}
	return newTestForward(""), nil
}

// A testForward is a forwarded request that records its end.
type testForward struct {
	data    []byte
	answers chan string
}

func newTestForward(data string) *testForward {
	return &testForward{data: []byte(data), answers: make(chan string, 10)}
}

func (f *testForward) AppendRequest(b []byte) ([]byte, error) { return append(b, f.data...), nil }
func (f *testForward) Bytes() int                             { return len(f.data) }
func (f *testForward) Answer(reply []byte) error              { f.answers <- string(reply); return nil }
func (f *testForward) Request() proto.Message                 { return nil }
func (f *testForward) Deny(error)                             { f.answers <- "denied" }
func (f *testForward) Drop()                                  { f.answers <- "dropped" }
func (f *testForward) TooLarge()                              { f.answers <- "too large" }

// receive returns the next element of a channel.
func receive[T any](t testing.TB, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(time.Minute):
		t.Fatalf("timed out: %s", what)
		panic("unreachable")
	}
}

// startPair starts two systems with a member each.
func startPair(t testing.TB, change func(*Config)) (a, b *testSystem, one, two *testMember) {
	t.Helper()
	a, b = startSystem(t, change), startSystem(t, change)
	members := []node.Member{
		{ID: 1, Suffrage: node.Voter, Address: a.cfg.Address, Incarnation: 11},
		{ID: 2, Suffrage: node.Voter, Address: b.cfg.Address, Incarnation: 12},
	}
	return a, b, register(t, a, 1, members...), register(t, b, 2, members...)
}

// heartbeat returns an envelope with a number, which needs a reply if it is urgent.
func heartbeat(number node.Index, isUrgent bool) *node.PeerEnvelope {
	h := &node.Heartbeat{Commit: number}
	if isUrgent {
		h.Round = 1
	}
	return &node.PeerEnvelope{Messages: []node.Message{h}}
}

func numberOf(e *node.PeerEnvelope) node.Index { return e.Messages[0].(*node.Heartbeat).Commit }
