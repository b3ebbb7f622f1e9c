package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// openWait is the time for which StartMember waits for an error of the options.
const openWait = time.Second

// A Provider is the ClusterProvider and the IdentityLookup of one cluster.Cluster. Its methods are
// safe for concurrent use after cluster.New.
type Provider struct {
	options Options
	// running ends the loops.
	running context.Context
	stop    context.CancelFunc
	loops   sync.WaitGroup

	// cluster.New sets these fields. misuse is the error for StartMember.
	cluster *cluster.Cluster
	logger  *slog.Logger
	router  *router
	host    *host
	misuse  error

	// opened is closed when group and holder are final. A client has no holder.
	opened chan struct{}
	group  *group
	holder *holder
	// openFailure is the error of the last attempt to open the group, or nil.
	openFailure atomic.Pointer[error]

	closing sync.Once
	// closed is closed when closeFailure is final.
	closed       chan struct{}
	closeFailure error
}

// New returns a provider, or all errors of the options. It starts with its cluster.
func New(o Options) (*Provider, error) {
	p := &Provider{
		options: o.withDefaults(), opened: make(chan struct{}), closed: make(chan struct{}),
	}
	if err := p.options.validate(); err != nil {
		return nil, fmt.Errorf("raftcluster: %w", err)
	}
	p.running, p.stop = context.WithCancel(context.Background())
	return p, nil
}

// Configure is an option for cluster.Configure. It replaces the provider, the identity lookup and
// the producer of contexts, and switches off the failure detector of gossip.
func (p *Provider) Configure(config *cluster.Config) {
	config.ClusterProvider, config.IdentityLookup = clusterProvider{p}, identityLookup{p}
	config.ClusterContextProducer = p.attach
	if shared := p.options.Raft.Remote; shared != nil {
		for _, option := range shared.Options() {
			option(config.RemoteConfig)
		}
	}
}

// attach is the only call by Proto.Cluster that has the actor system before remoting starts.
func (p *Provider) attach(c *cluster.Cluster) cluster.Context {
	if p.cluster != nil {
		panic("raftcluster: the provider belongs to another cluster: call New for each")
	}
	c.Config.HeartbeatExpiration = math.MaxInt64 // it would block a paused process for ever
	p.cluster, p.logger = c, c.Logger().With("cluster", c.Config.Name)
	if _, isTaken := c.ActorSystem.ProcessRegistry.GetLocal(hostName); isTaken {
		p.misuse = errors.New("this actor system has a cluster already: use one for each")
	} else if shared := p.options.Raft.Remote; shared != nil {
		p.misuse = shared.Attach(c.ActorSystem)
	}
	p.router, p.host = newRouter(c.ActorSystem, p.running.Done()), newHost(c, p.options, p.logger)
	return newClusterContext(p, actor.NewFuture)
}

// start does not wait for the group, whose other processes may start later.
func (p *Provider) start(c *cluster.Cluster, isMember bool) error {
	if c != p.cluster {
		return errors.New("raftcluster: pass Provider.Configure after WithClusterContextProducer")
	}
	err := p.misuse
	if p.running.Err() != nil {
		err = errClosed
	}
	if err == nil {
		failed := make(chan error, 1)
		p.loops.Go(func() { p.run(isMember, failed) })
		select {
		case err = <-failed:
		case <-p.opened:
		case <-time.After(openWait):
		}
	}
	if err != nil {
		return fmt.Errorf("raftcluster: starting cluster %q: %w", c.Config.Name, err)
	}
	go p.closeWithSystem()
	return nil
}

// run opens the group, and starts the loops.
func (p *Provider) run(isMember bool, failed chan<- error) {
	for {
		err := p.open(isMember)
		if err == nil {
			break
		}
		p.openFailure.Store(&err)
		if !errors.Is(err, raft.ErrNotApplied) && !errors.Is(err, raft.ErrUnknown) {
			p.logger.Error("opening the raft group failed", "error", err)
			failed <- err
			p.stop()
			return
		}
		p.logger.Warn("waiting for the raft group", "error", err)
		if !wait(p.running, time.Second, nil) {
			return
		}
	}
	close(p.opened)
	p.loops.Go(p.follow)
	go publishTopology(p.running, p.cluster, p.router) // an event handler may call Close
	if isMember {
		s := &steward{group: p.group, router: p.router, options: p.options, logger: p.logger}
		p.loops.Go(func() { s.run(p.running) })
		p.loops.Go(func() { p.holder.run(p.running) })
		p.loops.Go(func() { p.host.run(p.running, p.group) })
	}
}

func (p *Provider) open(isMember bool) (err error) {
	system := p.cluster.ActorSystem
	if !isMember {
		p.group, err = p.connect(p.options.contacts())
		return err
	}
	p.group, err = raftactor.Open(system, p.cluster.Config.Name, p.options.Raft, apply)
	if err != nil {
		return err
	}
	status, err := p.group.Status(context.Background())
	if err != nil {
		return errors.Join(err, p.group.Close(context.Background()))
	}
	p.holder = &holder{
		group: p.group, router: p.router, host: p.host, logger: p.logger, readmit: p.readmit,
		applicant: applicant{
			System: system.ID, Address: system.Address(), Member: status.Id,
			Kinds:    slices.Sorted(slices.Values(p.cluster.GetClusterKinds())),
			Duration: p.options.Lease, MinToken: p.options.MinToken,
		},
	}
	return nil
}

func (p *Provider) connect(addresses []string) (*group, error) {
	return raftactor.Connect(p.cluster.ActorSystem, p.cluster.Config.Name,
		strings.Join(addresses, ","), p.options.client(), apply)
}

// follow passes each state on to the host and the router.
func (p *Provider) follow() {
	for isRunning := true; isRunning; isRunning = wait(p.running, tick, nil) {
		for change, err := range p.group.Watch(p.running) {
			if err == nil {
				s := change.State.clone()
				p.host.setState(s)
				p.router.update(s)
			}
		}
	}
}
