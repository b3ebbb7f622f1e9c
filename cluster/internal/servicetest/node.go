// Package servicetest has what the programs share that tests and benchmarks of a cluster run in
// real processes. It turns the wiring of a host of package proctest into a member or a client:
//
//	n := servicetest.NewNode(system, servicetest.Config{
//		Name:     "shop",
//		Options:  raftcluster.Options{Raft: servicetest.RaftOptions(wiring)},
//		Remoting: servicetest.RemoteConfig(wiring),
//		Kinds:    map[string]actor.Producer{"cart": newCart},
//	})
//	n.Start()
//
// Its functions panic at an error, which fails the test that has started the process. Package
// networktest also builds it with the last release, so it may use only that release's public API.
package servicetest

import (
	"context"
	"log"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"

	raftcluster "example.com/raftactor/cluster"
)

// A Config describes a node. Without Options.Raft.Dir, the node is a client.
type Config struct {
	Name    string
	Options raftcluster.Options
	// Remoting is nil if remoting shares the port of the link.
	Remoting *remote.Config
	Kinds    map[string]actor.Producer
	// RequestTimeout is that of requests to grains. Zero means the default.
	RequestTimeout time.Duration
}

// A Node is a member or a client of a cluster, as docs/grains/cluster.md sets it up.
type Node struct {
	*cluster.Cluster
	Provider *raftcluster.Provider
	isMember bool
}

// NewSystem returns an actor system that logs to a handler.
func NewSystem(logs slog.Handler, options ...actor.ConfigOption) *actor.ActorSystem {
	newLogger := func(*actor.ActorSystem) *slog.Logger { return slog.New(logs) }
	return actor.NewActorSystem(append(options, actor.WithLoggerFactory(newLogger))...)
}

// NewNode returns a node that has not started.
func NewNode(system *actor.ActorSystem, c Config) *Node {
	var options []cluster.ConfigOption
	for name, produce := range c.Kinds {
		kind := cluster.NewKind(name, actor.PropsFromProducer(produce))
		options = append(options, cluster.WithKinds(kind))
	}
	if c.RequestTimeout > 0 {
		options = append(options, cluster.WithRequestTimeout(c.RequestTimeout))
	}
	provider := Must(raftcluster.New(c.Options))
	options = append(options, provider.Configure)
	config := cluster.Configure(c.Name, nil, nil, c.Remoting, options...)
	return &Node{cluster.New(system, config), provider, c.Options.Raft.Dir != ""}
}

// Start starts the member or the client.
func (n *Node) Start() {
	if n.isMember {
		n.StartMember()
	} else {
		n.StartClient()
	}
}

// Stop ends the node gracefully. A member leaves the cluster, and ignores the context.
func (n *Node) Stop(ctx context.Context) error {
	if n.isMember {
		n.Shutdown(true)
		return nil
	}
	defer n.Remote.Shutdown(true)
	return n.Provider.Close(ctx)
}

// Check panics at an error.
func Check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

// Must returns a result, or panics at its error.
func Must[T any](result T, err error) T {
	Check(err)
	return result
}
