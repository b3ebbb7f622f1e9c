package main

import (
	"context"
	"errors"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

const kind = "List"

// A listGrain has one list. It sends each entry of a caller on to the list KEY-copy, so that
// messages move between the partitions.
type listGrain struct {
	key   string
	state struct{ Entries []string }
}

func (g *listGrain) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &g.state)
	case *cluster.ClusterInit:
		g.key = m.Identity.Identity
	case *wrapperspb.StringValue:
		if m.Value == "poison" && ctx.Sender() == nil {
			select {} // as a call of another service without a timeout
		}
		g.state.Entries = append(g.state.Entries, m.Value)
		if ctx.Sender() != nil {
			raftcluster.Tell(ctx, kind, g.key+"-copy", m)
			ctx.Respond(&emptypb.Empty{})
		}
	case *emptypb.Empty:
		ctx.Respond(wrapperspb.String(strings.Join(g.state.Entries, "\n")))
	}
}

// grains has each list in a durable grain.
type grains struct{ cluster *cluster.Cluster }

func startGrains(system *actor.ActorSystem, o raftactor.Options) (grains, error) {
	provider, err := raftcluster.New(raftcluster.Options{Raft: o, Durable: []string{kind}})
	if err != nil {
		return grains{}, err
	}
	props := actor.PropsFromProducer(func() actor.Actor { return &listGrain{} })
	lists := cluster.NewKind(kind, props)
	c := cluster.New(system, cluster.Configure("bank", nil, nil, nil,
		cluster.WithKinds(lists), cluster.WithRequestTimeout(requestTimeout), provider.Configure))
	c.StartMember()
	return grains{c}, nil
}

func (g grains) append(_ context.Context, key, entry string) error {
	_, err := g.cluster.Request(key, kind, wrapperspb.String(entry))
	return err
}

func (g grains) list(_ context.Context, key string) (string, error) {
	reply, err := g.cluster.Request(key, kind, &emptypb.Empty{})
	text, _ := reply.(*wrapperspb.StringValue)
	return text.GetValue(), err
}

func (grains) open(string) error { return errors.New("the cluster opens its own groups") }

func (g grains) close() error {
	g.cluster.Shutdown(true)
	return nil
}
