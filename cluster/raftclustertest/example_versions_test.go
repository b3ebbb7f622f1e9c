package raftclustertest_test

import (
	"context"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	"example.com/raftactor/cluster/example/durable/bank"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/raftactortest"
)

// This file shows how to test two versions of a generated grain. The generated NewAccountKind
// stores its factory in a global variable, so all processes of a test share one factory. The grains
// of this factory look up the version of their process. generated_test.go uses it.

// factories has the factory of each process, by its actor system.
var factories sync.Map

// An anyVersion becomes the version that is installed in its process.
type anyVersion struct{ bank.Account }

func (a *anyVersion) Init(ctx cluster.GrainContext) {
	factory, _ := factories.Load(ctx.ActorSystem())
	a.Account = factory.(func() bank.Account)()
	a.Account.Init(ctx)
}

// bankWith returns the program of one version. Pass bankWith(newOldAccount) as the Program of a
// scenario, and bankWith(newAccount) as its Upgrade. Do not run the test in parallel with another
// one that calls NewAccountKind.
func bankWith(factory func() bank.Account) raftactortest.Program[*cluster.Cluster] {
	kind := bank.NewAccountKind(func() bank.Account { return &anyVersion{} }, time.Minute)
	return func(
		ctx context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		factories.Store(system, factory)
		return raftclustertest.Durable(kind)(ctx, system, o)
	}
}
