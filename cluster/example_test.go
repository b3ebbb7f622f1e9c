package raftcluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	raftcluster "example.com/raftactor/cluster"
)

// startMember starts a cluster of one process, with one kind of grain.
func startMember(
	options raftcluster.Options, kind *cluster.Kind,
) (*cluster.Cluster, *raftcluster.Provider) {
	listener, err := net.Listen("tcp", "127.0.0.1:0") // finds a free port
	if err != nil {
		panic(err)
	}
	listener.Close()
	options.Raft.Founders, options.Raft.Insecure = "1="+listener.Addr().String(), true
	provider, err := raftcluster.New(options)
	if err != nil {
		panic(err)
	}
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	c := cluster.New(system, cluster.Configure("shop", nil, nil, nil,
		cluster.WithKinds(kind), cluster.WithRequestTimeout(time.Minute), provider.Configure))
	c.StartMember()
	return c, provider
}

// Grains run as with any other provider.
func Example() {
	greeter := cluster.NewKind("greeter", actor.PropsFromFunc(func(ctx actor.Context) {
		if name, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			ctx.Respond(wrapperspb.String("hello, " + name.Value))
		}
	}))
	c, _ := startMember(raftcluster.Options{Raft: raftactor.Options{InMemory: true}}, greeter)
	defer c.Shutdown(true)
	reply, err := c.Request("door", "greeter", wrapperspb.String("Ann"))
	if err != nil {
		panic(err)
	}
	fmt.Println(reply.(*wrapperspb.StringValue).Value)
	// Output: hello, Ann
}

// An account is a durable grain that adds deposits.
type account struct{ balance int64 }

func (a *account) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &a.balance)
	case *wrapperspb.Int64Value:
		a.balance += m.Value
		ctx.Respond(wrapperspb.Int64(a.balance))
	}
}

// The balance outlasts the process.
func ExampleKeep() {
	dir, err := os.MkdirTemp("", "accounts")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	for range 2 {
		options := raftcluster.Options{
			Raft: raftactor.Options{Dir: dir}, Durable: []string{"account"}, Partitions: 2,
		}
		c, _ := startMember(options, cluster.NewKind("account",
			actor.PropsFromProducer(func() actor.Actor { return &account{} })))
		reply, err := c.Request("ann", "account", wrapperspb.Int64(30))
		if err != nil {
			panic(err)
		}
		fmt.Println(reply.(*wrapperspb.Int64Value).Value)
		c.Shutdown(true)
	}
	// Output:
	// 30
	// 60
}

// The list reads the stored states, and starts no grain.
func ExampleGrains() {
	options := raftcluster.Options{
		Raft:    raftactor.Options{Store: raft.NewMemoryStore()},
		Durable: []string{"account"}, Partitions: 2,
	}
	c, provider := startMember(options, cluster.NewKind("account",
		actor.PropsFromProducer(func() actor.Actor { return &account{} })))
	defer c.Shutdown(true)
	for name, deposit := range map[string]int64{"ann": 30, "bob": 12} {
		if _, err := c.Request(name, "account", wrapperspb.Int64(deposit)); err != nil {
			panic(err)
		}
	}
	for g, err := range raftcluster.Grains[int64](context.Background(), provider, "account") {
		if err != nil {
			panic(err)
		}
		fmt.Println(g.Identity, *g.State)
	}
	// Unordered output:
	// ann 30
	// bob 12
}
