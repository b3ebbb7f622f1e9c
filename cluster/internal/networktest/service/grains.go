package service

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/emptypb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
)

const grainCount = 100

var kinds = [...]string{"ordinary", "durable"}

// grains follows docs/grains/cluster.md.
type grains struct{ *servicetest.Node }

func startGrains(system *actor.ActorSystem, remoting *remote.Config, s Settings) grains {
	config := servicetest.Config{
		Name: "shop", Remoting: remoting,
		Options: raftcluster.Options{Raft: s.raftOptions(), Durable: kinds[1:]},
		Kinds: map[string]actor.Producer{
			kinds[0]: func() actor.Actor { return &grain{} },
			kinds[1]: func() actor.Actor { return &grain{isDurable: true} },
		},
	}
	if s.IsPatient {
		config.Options.Lease, config.Options.Partitions = 8*time.Second, 3
		config.RequestTimeout = 20 * time.Second
	}
	g := grains{servicetest.NewNode(system, config)}
	g.Start()
	return g
}

func (g grains) awaitReady(ctx context.Context) error { return g.Provider.Ready(ctx) }

func (g grains) call(_ context.Context, number int) error {
	_, err := g.Request(fmt.Sprint(number/2%grainCount), kinds[number%2], &emptypb.Empty{})
	return err
}

func (g grains) shutDown() error { return g.Stop(context.Background()) }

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
