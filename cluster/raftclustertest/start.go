package raftclustertest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftactortest"
)

const (
	// clusterName is the name of the cluster that [Durable] starts.
	clusterName = "cluster"
	// lingerTime is how long Cluster.Shutdown keeps remoting running after the provider has ended.
	lingerTime = 2 * time.Second
	// never is a gossip interval that no test reaches.
	never = 200 * 365 * 24 * time.Hour
)

// Durable returns the program of a member in which these kinds are durable. All other options have
// their defaults. The cluster and its Raft group have the name "cluster".
func Durable(kinds ...*cluster.Kind) raftactortest.Program[*cluster.Cluster] {
	return func(
		_ context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		options := raftcluster.Options{Raft: o}
		for _, kind := range kinds {
			options.Durable = append(options.Durable, kind.Kind)
		}
		provider, err := raftcluster.New(options)
		if err != nil {
			return nil, err
		}
		c := cluster.New(system, cluster.Configure(clusterName, nil, nil, nil,
			cluster.WithKinds(kinds...), provider.Configure))
		return c, Start(c)
	}
}

// Start replaces c.StartMember in a [raftactortest.Program]. The cluster must use the program's
// actor system and a provider of raftcluster. Its configuration of remoting is ignored. The fleet
// shuts the cluster down with its process, so the program must not call c.Shutdown.
func Start(c *cluster.Cluster) error { return start(c, true) }

// StartClient is like [Start], but replaces c.StartClient. The options of [raftactortest.Fleet.Add]
// suit a client.
func StartClient(c *cluster.Cluster) error { return start(c, false) }

// ProviderOf returns the provider of a cluster, for its status or for [raftcluster.Grains]. It
// returns nil if the cluster has no provider of raftcluster.
func ProviderOf(c *cluster.Cluster) *raftcluster.Provider {
	provider, _ := unwrap(c)
	return provider
}

func unwrap(c *cluster.Cluster) (_ *raftcluster.Provider, abort func()) {
	type wrapper interface {
		Unwrap() (*raftcluster.Provider, func())
	}
	if w, ok := c.Config.ClusterProvider.(wrapper); ok {
		return w.Unwrap()
	}
	return nil, nil
}

// start does what StartMember or StartClient does, with the remoting of the simulation.
func start(c *cluster.Cluster, isMember bool) (err error) {
	s := &service{cluster: c}
	switch s.provider, s.abort = unwrap(c); {
	case persystem.IdleGate(c.ActorSystem) == nil:
		err = errors.New("its actor system is not that of a raftactortest.Program")
	case s.provider == nil:
		err = errors.New("it has no provider of raftcluster: pass Provider.Configure to " +
			"cluster.Configure")
	case simtest.ServiceOf(c.ActorSystem) != nil:
		err = errors.New("this process has started a cluster already")
	default:
		s.remoting, err = startRemoting(c.ActorSystem)
	}
	if err != nil {
		return fmt.Errorf("raftclustertest: starting the cluster %q: %w", c.Config.Name, err)
	}
	simtest.SetService(c.ActorSystem, s)
	if isMember {
		return startMember(c)
	}
	if c.Remote == nil { // newer versions create it in cluster.New
		c.Remote = remote.NewRemote(c.ActorSystem, c.Config.RemoteConfig)
	}
	c.IdentityLookup = c.Config.IdentityLookup
	c.PubSub.Start()
	return c.Config.ClusterProvider.StartClient(c)
}

func startMember(c *cluster.Cluster) error {
	registerKinds(c)
	c.IdentityLookup, c.Config.GossipInterval = c.Config.IdentityLookup, never
	if err := c.Gossip.StartGossiping(); err != nil {
		return err
	}
	c.PubSub.Start()
	c.MemberList.InitializeTopologyConsensus()
	return c.Config.ClusterProvider.StartMember(c)
}

// grpcLogger guards the global logger of gRPC, which remoting replaces at each start.
var grpcLogger sync.Mutex

// registerKinds runs StartMember for its first steps, because that is the only way to register the
// kinds. The following step panics on the invalid port of remoting, and registerKinds recovers from
// that.
func registerKinds(c *cluster.Cluster) {
	grpcLogger.Lock()
	defer grpcLogger.Unlock()
	defer func() {
		reason := recover()
		for kind := range c.Config.Kinds { // the provider has added at least the kind of the topics
			if _, isRegistered := c.TryGetClusterKind(kind); !isRegistered {
				panic(reason)
			}
		}
	}()
	c.Config.RemoteConfig.Port = -1 // even if the program has changed it
	c.StartMember()
}

// A service implements [simtest.Service] for a cluster.
type service struct {
	cluster   *cluster.Cluster
	provider  *raftcluster.Provider
	abort     func()
	remoting  *remoting
	isAborted atomic.Bool
}

// Ready checks the same as the probe /readyz, and also waits until the partitions have leaders.
func (s *service) Ready(ctx context.Context) error {
	if err := s.provider.Ready(ctx); err != nil {
		return err
	}
	group, err := s.provider.Group(ctx)
	if err != nil {
		return err
	}
	if err := group.Health(ctx); errors.Is(err, raft.ErrNotReady) {
		return err
	}
	return nil
}

func (s *service) Abort() {
	s.isAborted.Store(true)
	s.abort()
	s.remoting.stop()
}

// Close performs the same steps as Cluster.Shutdown.
func (s *service) Close() error {
	c := s.cluster
	if !c.ActorSystem.IsStopped() {
		c.ActorSystem.Shutdown()
	}
	err := c.Config.ClusterProvider.Shutdown(true)
	if !s.isAborted.Load() {
		time.Sleep(lingerTime)
	}
	c.Gossip.Shutdown()
	s.remoting.stop()
	return err
}
