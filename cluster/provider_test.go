package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/protobuf/protoc-gen-go-grain/test/hello"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

type greeter struct{}

func (greeter) Init(cluster.GrainContext)           {}
func (greeter) Terminate(cluster.GrainContext)      {}
func (greeter) ReceiveDefault(cluster.GrainContext) {}

func (greeter) SayHello(
	_ *emptypb.Empty, ctx cluster.GrainContext,
) (*hello.SayHelloResponse, error) {
	return &hello.SayHelloResponse{Message: "hello from " + ctx.Identity()}, nil
}

func TestGeneratedGrainsClientsAndPubSubWork(t *testing.T) {
	t.Parallel()
	published := make(chan string, 2)
	listener := newKind(func(_ actor.Context, text string) bool {
		published <- text
		return false
	})
	options := founders(t, 2, patience)
	nodes := startAll(t, options, listener,
		hello.NewHelloKind(func() hello.Hello { return greeter{} }, 0))
	client := configure(t, options[0])
	client.StartClient()
	for i := range 20 {
		identity := fmt.Sprint("g", i)
		got, err := hello.GetHelloGrainClient(client.Cluster, identity).SayHello(&emptypb.Empty{})
		if want := "hello from " + identity; got.GetMessage() != want {
			t.Fatalf("got %v and %v, want %q", got, err, want)
		}
	}

	_, err1 := client.SubscribeByClusterIdentity("news", cluster.NewClusterIdentity("reader", "k"))
	_, err2 := nodes[1].SubscribeByPid("news", nodes[1].ActorSystem.Root.Spawn(actor.PropsFromFunc(
		func(ctx actor.Context) {
			if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
				published <- m.Value
			}
		})))
	_, err3 := client.Publisher().Publish(t.Context(), "news", wrapperspb.String("rain"))
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	if a, b := <-published, <-published; a != "rain" || b != "rain" {
		t.Errorf("the subscribers got %q and %q, want rain", a, b)
	}
}

func TestGrainsAndIdlenessWriteNothing(t *testing.T) {
	t.Parallel()
	n := startAll(t, founders(t, 1, 8*time.Second), newKind(nil))[0]
	before, _ := n.provider.group().Status(t.Context())
	for i := range 2000 {
		n.token(t, strconv.Itoa(i))
	}
	time.Sleep(2 * time.Second) // two renewals
	after, _ := n.provider.group().Status(t.Context())
	if after.LastIndex != before.LastIndex {
		t.Errorf("the log has grown from %d to %d entries", before.LastIndex, after.LastIndex)
	}
	if got := n.provider.Status(t.Context()); got.Grains != 2000 || len(got.Problems) > 0 {
		t.Errorf("got %+v, want 2000 grains and no problem", got)
	}
}

// The grains answer in a later turn, as those with Value.Ask do.
func TestReplacingEveryProcessFailsNoRequest(t *testing.T) {
	t.Parallel()
	var ran, answered atomic.Int64
	kind := newKind(func(ctx actor.Context, _ string) bool {
		ran.Add(1)
		ctx.ReenterAfter(actor.NewFuture(ctx.ActorSystem(), 20*time.Millisecond), func(any, error) {
			ctx.Respond(wrapperspb.UInt64(uint64(TokenOf(ctx))))
		})
		return false
	})
	options := founders(t, 3, patience)
	nodes := startAll(t, options, kind)
	client := configure(t, options[0])
	client.StartClient()
	load, stop := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	for i := range 30 {
		callers.Go(func() {
			for last := Token(0); load.Err() == nil; answered.Add(1) {
				token, err := client.ask(strconv.Itoa(i), "")
				if err != nil || token < last {
					t.Errorf("got the token %d after %d, and %v", token, last, err)
				}
				last = token
			}
		})
	}
	for i := range 3 { // the second process stops before its successor starts
		if i == 1 {
			nodes[i].Shutdown(true)
		}
		options = append(options, joiner(t, options[len(options)-1]))
		nodes = append(nodes, start(t, options[3+i], kind))
		if err := nodes[3+i].provider.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		if i != 1 {
			nodes[i].Shutdown(true)
		}
		nodes[3+i].awaitMembers(t, 3)
	}
	settle(t, nodes[3:]...)
	stop()
	callers.Wait()
	if ran.Load() != answered.Load() {
		t.Errorf("%d requests have run for %d answers", ran.Load(), answered.Load())
	}
}

func TestTheClusterReturnsAfterATimeWithoutAMajority(t *testing.T) {
	t.Parallel()
	options, kind := founders(t, 2, time.Second), newKind(nil)
	nodes := startAll(t, options, kind)
	grain := nodes[0].grain()
	before := nodes[0].token(t, grain)
	nodes[1].stop()
	nodes[0].awaitProblem(t, "no lease")
	_, err := nodes[0].ask(grain, "", cluster.WithTimeout(100*time.Millisecond))
	if !errors.Is(err, ErrNotDelivered) || !errors.Is(err, actor.ErrTimeout) {
		t.Errorf("got %v without a lease, want ErrNotDelivered and ErrTimeout", err)
	}
	start(t, options[1], kind)
	if after := nodes[0].token(t, grain); after <= before {
		t.Errorf("got the token %d after %d", after, before)
	}
}

// The removal needs short leases, which a busy machine would end again and again in real time.
func TestARemovedMemberReturns(t *testing.T) {
	for name, end := range map[string]func(*node, *Options){
		"after a crash":    func(n *node, _ *Options) { n.stop() },
		"after a shutdown": func(n *node, _ *Options) { n.shutdown() },
		"without its data": func(n *node, o *Options) { n.stop(); o.Raft.Dir += "/empty" },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, _ *simtest.World) {
				options, kind := founders(t, 4, 2*time.Second), newKind(nil)
				nodes := startAll(t, options, kind)
				end(nodes[0], &options[0])
				nodes[1].awaitMembers(t, 3)
				nodes[0] = start(t, options[0], kind)
				nodes[1].awaitMembers(t, 4)
				settle(t, nodes...)
			})
		})
	}
}

func TestProtoClusterSeesMembersJoinAndLeave(t *testing.T) {
	t.Parallel()
	first := founders(t, 1, patience)[0]
	n, topologies := start(t, first), make(chan *cluster.ClusterTopology, 10)
	n.ActorSystem.EventStream.Subscribe(func(event any) {
		if topology, ok := event.(*cluster.ClusterTopology); ok {
			topologies <- topology
		}
	})
	other := start(t, joiner(t, first))
	for len((<-topologies).Members) < 2 {
	}
	if err := other.provider.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	other.Shutdown(true)
	if got := (<-topologies).Left; len(got) != 1 || got[0].Id != other.ActorSystem.ID ||
		got[0].Address() != other.ActorSystem.Address() {
		t.Errorf("got the leavers %v, want %s", got, other.ActorSystem.ID)
	}
}

// Gossip is faster than the log, so it blocks a leaving member before its drain is committed.
func TestAMemberThatBeginsToLeaveKeepsItsConnections(t *testing.T) {
	t.Parallel()
	nodes := startAll(t, founders(t, 2, patience), newKind(nil))
	n, leaver := nodes[0], nodes[1].ActorSystem
	n.ActorSystem.EventStream.Subscribe(func(event any) {
		if topology, ok := event.(*cluster.ClusterTopology); ok && len(topology.Left) > 0 {
			t.Errorf("got the leavers %v, which still have grains", topology.Left)
		}
	})
	time.Sleep(4 * clock.Tick) // the list gets both members
	n.Remote.BlockList().Block(leaver.ID)
	if _, err := n.provider.group().Propose(t.Context(),
		roster.Command{Op: roster.OpResume}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(4 * clock.Tick)
}

func TestARequestToADeadProcessEndsWithItsLeaseAndIsNotRepeated(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]Options{
		"after the lease":      {Lease: 2 * time.Second},
		"after a refused dial": {Lease: time.Hour, TakeOverWhenRefused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options, begun := founders(t, 3, o.Lease), make(chan struct{}, 2)
			for i := range options {
				options[i].TakeOverWhenRefused = o.TakeOverWhenRefused
			}
			nodes := startAll(t, options, newKind(func(_ actor.Context, text string) bool {
				if text == "hang" {
					begun <- struct{}{}
				}
				return text != "hang"
			}))
			grain := nodes[2].grain()
			before := nodes[0].token(t, grain)
			go func() {
				<-begun
				nodes[2].stop()
			}()
			_, err := nodes[0].ask(grain, "hang")
			if !errors.Is(err, ErrUnknown) || errors.Is(err, actor.ErrTimeout) {
				t.Errorf("got %v, want ErrUnknown before the timeout", err)
			}
			if after := nodes[0].token(t, grain); after <= before || len(begun) > 0 {
				t.Errorf("got the token %d after %d, and %d repetitions", after, before, len(begun))
			}
		})
	}
}

func TestASingletonFollowsItsShardWithoutRequests(t *testing.T) {
	t.Parallel()
	var active atomic.Int64
	started := make(chan string, 100)
	kind := cluster.NewKind("k", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *cluster.ClusterInit:
			if count := active.Add(1); count != 1 {
				t.Errorf("%d copies are active", count)
			}
			started <- ctx.ActorSystem().ID
		case *actor.Stopped:
			active.Add(-1)
		}
	}))
	first := founders(t, 1, patience)[0]
	first.Singletons = []*cluster.ClusterIdentity{cluster.NewClusterIdentity("clock", "k")}
	second := joiner(t, first)
	second.Singletons = first.Singletons
	n := start(t, first, kind)
	<-started
	successor := start(t, second, kind)
	n.awaitMembers(t, 2)
	n.Shutdown(true)
	if got := <-started; got != successor.ActorSystem.ID {
		t.Errorf("the singleton started in system %s, want %s", got, successor.ActorSystem.ID)
	}
	successor.awaitMembers(t, 1)
}

func TestAJoinerMayStartBeforeTheFounder(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		first, kind := founders(t, 1, patience)[0], newKind(nil)
		early := start(t, joiner(t, first), kind)
		early.awaitProblem(t, "joining at") // its first attempt has failed
		settle(t, early, start(t, first, kind))
	})
}

func TestTheGroupCanShareThePortOfRemoting(t *testing.T) {
	t.Parallel()
	o := founders(t, 1, patience)[0]
	address := addressOf(o)
	shared, err := raftremote.New(raftremote.Config{Listen: address, Insecure: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = shared.Stop(context.Background()) })
	other := joiner(t, o)
	o.Raft = raftactor.Options{Founders: o.Raft.Founders, Remote: shared, InMemory: true}
	kind := newKind(nil)
	n := configure(t, o, cluster.WithKinds(kind), func(c *cluster.Config) {
		_, port, _ := net.SplitHostPort(address)
		c.RemoteConfig.Port, _ = strconv.Atoi(port)
	})
	n.StartMember()
	caller := start(t, other, kind)
	settle(t, n, caller)
	caller.token(t, n.grain())
}

func TestInvalidOptionsAreNamed(t *testing.T) {
	valid := raftactor.Options{Founders: "1=127.0.0.1:1"}
	for want, o := range map[string]Options{
		"missing Raft.Founders":   {},
		"want at least 1s":        {Raft: valid, Lease: 400 * time.Millisecond},
		"the DrainTimeout is -1s": {Raft: valid, DrainTimeout: -time.Second},
		"leaves too few tokens":   {Raft: valid, MinToken: 1 << 63},
		"singleton 0 has no kind": {Raft: valid, Singletons: []*cluster.ClusterIdentity{nil}},
	} {
		if _, err := New(o); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestStartMemberNamesAnErrorOfTheRaftOptions(t *testing.T) {
	t.Parallel()
	o := founders(t, 1, patience)[0]
	o.Raft.Insecure = false
	n := configure(t, o)
	defer func() {
		_ = recover() // Proto.Cluster panics with the error, if it comes soon enough
		if err := n.provider.Ready(t.Context()); !strings.Contains(fmt.Sprint(err), "need TLS") {
			t.Errorf("got %v, want the advice to set TLS", err)
		}
	}()
	n.StartMember()
}

func TestAMissingFounderIsAProblem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		start(t, founders(t, 2, patience)[0]).awaitProblem(t, "FOUNDING")
	})
}

func TestAKindThatNoMemberHasIsNamed(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		options := founders(t, 1, patience)
		options[0].Singletons = []*cluster.ClusterIdentity{cluster.NewClusterIdentity("one",
			"clock")}
		n := startAll(t, options)[0]
		for _, timeout := range []time.Duration{10 * time.Millisecond, patience} {
			began := clock.Now()
			_, err := n.ask("g", "", cluster.WithTimeout(timeout))
			if !errors.Is(err, ErrUnknownKind) || !errors.Is(err, ErrNotDelivered) ||
				clock.Now()-began > time.Second {
				t.Errorf("got %v after %v, want ErrUnknownKind and ErrNotDelivered", err,
					clock.Now()-began)
			}
		}
		n.awaitProblem(t, `no member has the kind "clock"`)
	})
}

func TestARequestWaitsForAKindThatMayCome(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		options := founders(t, 1, patience)
		n := start(t, options[0])
		owner := start(t, joiner(t, options[0]), newKind(nil))
		n.token(t, "g") // the members are still joining
		owner.shutdown()
		successor := make(chan *node)
		time.AfterFunc(10*time.Second, func() {
			successor <- start(t, joiner(t, options[0]), newKind(nil))
		})
		n.token(t, "g") // the cluster has had the kind
		<-successor
	})
}

func TestProcessesWithOneAddressAreAProblem(t *testing.T) {
	held := ProcessStatus{Address: "0.0.0.0:8080", Lease: LeaseHeld}
	got := Status{Processes: []ProcessStatus{held, held}}.placementProblems(Options{})
	if len(got) != 1 || !strings.Contains(got[0], held.Address) {
		t.Errorf("got %q, want one problem with the address", got)
	}
}

func TestTwoClustersWithOneNameAreAProblem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		options := founders(t, 3, patience)
		rival := options[2]
		rival.Raft.Dir, rival.Raft.Founders = t.TempDir(), "3="+addressOf(rival)
		startAll(t, []Options{rival})[0].stop() // without data, it would join the other cluster
		startAll(t, options)[2].stop()
		start(t, rival).awaitProblem(t, "GROUP_CONFLICT")
	})
}
