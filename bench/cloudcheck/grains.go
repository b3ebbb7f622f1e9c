package main

import (
	"context"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	protocluster "github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

const rowKind = "row"

// A rowGrain stores the last text that it has received.
type rowGrain struct{ text wrapperspb.StringValue }

func (g *rowGrain) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &g.text)
	case *wrapperspb.StringValue:
		g.text.Value = m.Value
		ctx.Respond(&emptypb.Empty{})
	}
}

// grains is a member or a client of a cluster of durable grains.
type grains struct {
	cluster  *protocluster.Cluster
	provider *raftcluster.Provider
}

func newGrains(system *actor.ActorSystem, d dataset, o raftactor.Options) (grains, error) {
	provider, err := raftcluster.New(raftcluster.Options{
		Raft: o, Durable: []string{rowKind}, Partitions: d.Groups,
	})
	if err != nil {
		return grains{}, err
	}
	props := actor.PropsFromProducer(func() actor.Actor { return &rowGrain{} })
	config := protocluster.Configure("rows", nil, nil,
		remote.Configure("127.0.0.1", 0),
		protocluster.WithKinds(protocluster.NewKind(rowKind, props)), provider.Configure)
	return grains{protocluster.New(system, config), provider}, nil
}

func startGrains(system *actor.ActorSystem, d dataset, o raftactor.Options) (stopFunc, error) {
	g, err := newGrains(system, d, o)
	if err != nil {
		return nil, err
	}
	g.cluster.StartMember()
	return func(context.Context) error {
		g.cluster.Shutdown(true)
		return nil
	}, nil
}

func connectGrains(
	ctx context.Context, system *actor.ActorSystem, d dataset, o raftactor.Options,
) (client, error) {
	o.Founders = founders()
	g, err := newGrains(system, d, o)
	if err != nil {
		return nil, err
	}
	g.cluster.StartClient()
	return g, g.provider.Ready(ctx)
}

// write has the cluster's default timeout, because a request takes no context.
func (g grains) write(_ context.Context, row int, text string) error {
	_, err := g.cluster.Request(strconv.Itoa(row), rowKind, wrapperspb.String(text))
	return err
}

func (g grains) close(ctx context.Context) error {
	defer g.cluster.Remote.Shutdown(false)
	return g.provider.Close(ctx)
}
