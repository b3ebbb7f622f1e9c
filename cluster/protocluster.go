package raftcluster

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
)

// A clusterProvider implements [cluster.ClusterProvider].
type clusterProvider struct{ *Provider }

func (p clusterProvider) StartMember(c *cluster.Cluster) error { return p.start(c, true) }

func (p clusterProvider) StartClient(c *cluster.Cluster) error { return p.start(c, false) }

func (p clusterProvider) Shutdown(bool) error { return p.Close(context.Background()) }

// An identityLookup implements [cluster.IdentityLookup]. It has no cache to maintain.
type identityLookup struct{ *Provider }

func (identityLookup) Setup(*cluster.Cluster, []string, bool)         {}
func (identityLookup) RemovePid(*cluster.ClusterIdentity, *actor.PID) {}
func (identityLookup) Shutdown()                                      {}

func (l identityLookup) Get(grain *cluster.ClusterIdentity) *actor.PID {
	config := cluster.NewGrainCallOptions(l.cluster)
	r := l.newRequest(grain.Kind, grain.Identity, &cluster.ActivationRequest{}, config)
	defer l.protoMeter.onLookup(r)
	reply, err := r.do()
	for errors.Is(err, errGone) { // it is safe to retry an activation
		r.timeout.Reset(config.Timeout)
		reply, err = r.do()
	}
	if err != nil {
		l.logger.Warn("found no PID", "error", err)
	}
	response, _ := reply.(*cluster.ActivationResponse)
	return response.GetPid()
}

// A future is *actor.Future or, in newer versions of Proto.Actor, actor.Future.
type future interface{ PID() *actor.PID }

// A clusterContext implements [cluster.Context].
type clusterContext[F future] struct {
	*Provider
	newFuture func(*actor.ActorSystem, time.Duration) F
}

// newClusterContext exists so that the compiler infers F from newFuture.
func newClusterContext[F future](
	p *Provider, newFuture func(*actor.ActorSystem, time.Duration) F,
) clusterContext[F] {
	return clusterContext[F]{p, newFuture}
}

func (c clusterContext[F]) Request(
	identity, kind string, message any, options ...cluster.GrainCallOption,
) (any, error) {
	r := c.newRequest(kind, identity, message, c.config(options))
	defer c.protoMeter.onRequest(r)
	call := r.intercept()
	if err := call.Send(); err != nil {
		return nil, err
	}
	return call.Await()
}

func (c clusterContext[F]) RequestFuture(
	identity, kind string, message any, options ...cluster.GrainCallOption,
) (result F, err error) {
	r, system := c.newRequest(kind, identity, message, c.config(options)), c.cluster.ActorSystem
	call := r.intercept()
	if err := call.Send(); err != nil {
		c.protoMeter.onRequest(r)
		return result, err
	}
	if _, isRoot := r.from.(*actor.RootContext); !isRoot { // an actor's context ends with its turn
		r.from, r.keepsHeaders = c.router.Plain, true
	}
	result = c.newFuture(system, max(r.deadline-clock.Now(), 0))
	go func() {
		defer c.protoMeter.onRequest(r)
		switch reply, err := call.Await(); {
		case err == nil:
			system.Root.Send(result.PID(), reply)
		// A future can fail only with a timeout, which it detects itself, or with a dead letter.
		case !errors.Is(err, actor.ErrTimeout):
			system.Root.Send(result.PID(), &actor.DeadLetterResponse{})
		}
	}()
	return result, nil
}

func (c clusterContext[F]) config(options []cluster.GrainCallOption) *cluster.GrainCallConfig {
	config := cluster.NewGrainCallOptions(c.cluster)
	for _, option := range options {
		_, parent := splitSender(config.Context)
		option(config)
		if _, next := splitSender(config.Context); next == nil && parent != nil {
			WithTrace(parent)(config) // restore the trace that cluster.WithContext has dropped
		}
	}
	return config
}
