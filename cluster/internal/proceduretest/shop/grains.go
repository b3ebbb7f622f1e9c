package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/remote/remoting"
)

const (
	listKind, clerkKind = "List", "Clerk"
	topic               = "entries"
	remotingPort        = 7002
)

// A list is a durable grain.
type list struct{ state struct{ Entries []string } }

func (l *list) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &l.state)
	case *wrapperspb.StringValue:
		l.state.Entries = append(l.state.Entries, m.Value)
		if ctx.Sender() != nil {
			ctx.Respond(&emptypb.Empty{})
		}
	case *emptypb.Empty:
		ctx.Respond(wrapperspb.String(strings.Join(l.state.Entries, "\n")))
	}
}

// A clerk sends each entry on to the list KEY-copy. It is durable only in order to call Tell, and
// has no state.
type clerk struct{ key string }

func (c *clerk) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		keepNothing(ctx)
	case *cluster.ClusterInit:
		c.key = m.Identity.Identity
	case *wrapperspb.StringValue:
		raftcluster.Tell(ctx, listKind, c.key+"-copy", m)
		ctx.Respond(&emptypb.Empty{})
	}
}

// grains has each list in a durable grain, and publishes each entry. Its Raft group has TLS, and
// its remoting has a plain port unless REMOTING is "shared".
type grains struct {
	cluster  *cluster.Cluster
	provider *raftcluster.Provider
	// subscriber is nil in a member.
	subscriber *actor.PID
}

func startGrains(system *actor.ActorSystem, o raftactor.Options, host string) (*grains, error) {
	var config *remote.Config
	if os.Getenv("REMOTING") != "shared" {
		config = remote.Configure(host, remotingPort, remoting.Prepare)
		if isClient {
			o.Address, o.Listen = "", ""
		}
	}
	provider, err := raftcluster.New(raftcluster.Options{
		Raft: o, Durable: []string{listKind, clerkKind}, Partitions: 3,
	})
	if err != nil {
		return nil, err
	}
	kinds := cluster.WithKinds(
		cluster.NewKind(listKind, actor.PropsFromProducer(func() actor.Actor { return &list{} })),
		cluster.NewKind(clerkKind, actor.PropsFromProducer(func() actor.Actor { return &clerk{} })))
	c := cluster.New(system, cluster.Configure("bank", nil, nil, config, kinds,
		cluster.WithRequestTimeout(requestTimeout), provider.Configure))
	g := &grains{cluster: c, provider: provider}
	if !isClient {
		return g, startMember(c)
	}
	c.StartClient()
	g.subscriber = system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, isEntry := ctx.Message().(*wrapperspb.StringValue); isEntry {
			key, entry, _ := strings.Cut(m.Value, " ")
			export(row{key: key, entry: entry})
		}
	}))
	return g, nil
}

// startMember returns the error with which Proto.Cluster panics, because the test takes the exit
// code of a panic for a crash.
func startMember(c *cluster.Cluster) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()
	c.StartMember()
	return nil
}

func (g *grains) append(ctx context.Context, key, entry string) error {
	for _, kind := range []string{listKind, clerkKind} {
		if _, err := g.cluster.Request(key, kind, wrapperspb.String(entry)); err != nil {
			return err
		}
	}
	_, err := g.cluster.Publisher().Publish(ctx, topic, wrapperspb.String(key+" "+entry))
	return err
}

func (g *grains) list(_ context.Context, key string) (string, error) {
	reply, err := g.cluster.Request(key, listKind, &emptypb.Empty{})
	text, _ := reply.(*wrapperspb.StringValue)
	return text.GetValue(), err
}

func (g *grains) subscribe() error {
	_, err := g.cluster.SubscribeByPid(topic, g.subscriber)
	return err
}

func (g *grains) close() error {
	if !isClient {
		g.cluster.Shutdown(true)
		return nil
	}
	defer g.cluster.Remote.Shutdown(true)
	return g.provider.Close(context.Background())
}
