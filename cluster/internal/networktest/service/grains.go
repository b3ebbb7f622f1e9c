package service

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/emptypb"

	raftcluster "example.com/raftactor/cluster"
)

const grainCount = 100

var kinds = [...]string{"ordinary", "durable"}

// grains follows docs/grains/cluster.md.
type grains struct {
	cluster  *cluster.Cluster
	provider *raftcluster.Provider
	isMember bool
}

func startGrains(system *actor.ActorSystem, config *remote.Config, s Settings) *grains {
	clusterOptions := raftcluster.Options{Raft: s.raftOptions(), Durable: kinds[1:]}
	if s.IsPatient {
		clusterOptions.Lease, clusterOptions.Partitions = 8*time.Second, 3
	}
	durable := func() actor.Actor { return &grain{isDurable: true} }
	g := &grains{isMember: s.isMember(), provider: must(raftcluster.New(clusterOptions))}
	clusterConfig := cluster.Configure("shop", nil, nil, config, cluster.WithKinds(
		cluster.NewKind(kinds[0], actor.PropsFromProducer(func() actor.Actor { return &grain{} })),
		cluster.NewKind(kinds[1], actor.PropsFromProducer(durable)),
	), g.provider.Configure)
	if s.IsPatient {
		clusterConfig.RequestTimeoutTime = 20 * time.Second
	}
	g.cluster = cluster.New(system, clusterConfig)
	if g.isMember {
		g.cluster.StartMember()
	} else {
		g.cluster.StartClient()
	}
	return g
}

func (g *grains) awaitReady(ctx context.Context) error { return g.provider.Ready(ctx) }

func (g *grains) call(_ context.Context, number int) error {
	_, err := g.cluster.Request(fmt.Sprint(number/2%grainCount), kinds[number%2], &emptypb.Empty{})
	return err
}

func (g *grains) shutDown() error {
	if g.isMember {
		g.cluster.Shutdown(true)
		return nil
	}
	defer g.cluster.Remote.Shutdown(true)
	return g.provider.Close(context.Background())
}

// A grain counts its calls.
type grain struct {
	isDurable bool
	calls     int
}

func (g *grain) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if g.isDurable {
			raftcluster.Keep(ctx, &g.calls)
		}
	case *emptypb.Empty:
		g.calls++
		ctx.Respond(m)
	}
}
