package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

// serve runs a member of the ledger and of the cluster, until the standard input ends. The two
// raft groups share their directory, and with remoting also their port and their certificate.
func serve() error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	system := newSystem()
	var ledger *Ledger
	opened := make(chan struct{})
	kind := cluster.NewKind("account", actor.PropsFromProducer(func() actor.Actor {
		<-opened
		return &account{ledger: ledger}
	}))
	c, _, err := newCluster(system, options, kind)
	if err != nil {
		return err
	}
	c.StartMember() // first, because it opens the port
	if ledger, err = raftactor.Open(system, "ledger", options, apply); err != nil {
		c.Shutdown(true)
		return err
	}
	close(opened)
	_, err = io.Copy(io.Discard, os.Stdin)
	c.Shutdown(true) // first, because the grains use the ledger until they have stopped
	// A process that will not return calls Leave instead. Otherwise it remains a voter.
	return errors.Join(err, ledger.Close(context.Background()))
}

func newCluster(
	system *actor.ActorSystem, options raftactor.Options, kinds ...*cluster.Kind,
) (*cluster.Cluster, *raftcluster.Provider, error) {
	provider, err := raftcluster.New(raftcluster.Options{Raft: options, Lease: 2 * time.Second})
	if err != nil {
		return nil, nil, err
	}
	// Without a configuration of its own, remoting shares the group's port and certificates.
	config := cluster.Configure("bank", nil, nil, nil,
		cluster.WithKinds(kinds...), provider.Configure)
	return cluster.New(system, config), provider, nil
}

// newSystem returns a system without logs, which would hide the output.
func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}
