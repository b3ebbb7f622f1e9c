package main

import (
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
)

var accountKind = bank.NewAccountKind(func() bank.Account { return &account{} }, time.Minute)

// serve runs a member until the standard input ends.
func serve() error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	c, _, err := newCluster(quietSystem(), options)
	if err != nil {
		return err
	}
	c.StartMember()
	defer c.Shutdown(true)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

func newCluster(
	system *actor.ActorSystem, options raftactor.Options,
) (*cluster.Cluster, *raftcluster.Provider, error) {
	if err := raftcluster.CheckState[bank.Statement](); err != nil {
		return nil, nil, err
	}
	provider, err := raftcluster.New(raftcluster.Options{
		Raft: options, Durable: []string{"Account"},
	})
	if err != nil {
		return nil, nil, err
	}
	remoteConfig := remote.Configure("127.0.0.1", 0)
	config := cluster.Configure("bank", nil, nil, remoteConfig,
		cluster.WithKinds(accountKind), cluster.WithRequestTimeout(30*time.Second),
		provider.Configure)
	return cluster.New(system, config), provider, nil
}

// quietSystem has no log, which would hide the output.
func quietSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}
