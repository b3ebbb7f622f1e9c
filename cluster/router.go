package raftcluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
)

// A router holds the newest view of the cluster, and creates the senders for this process's
// requests. All methods are safe for concurrent use.
type router struct {
	system *actor.ActorSystem
	// plain is a root context without the application's middleware.
	plain *actor.RootContext
	// prefix begins the ID of each sender. It contains the actor system's ID, so that no reply
	// reaches a later process at the same address.
	prefix string
	// zone is the zone of this process. It is "" if the process has none, or if its member must not
	// vote.
	zone   string
	lastID atomic.Uint64
	latest atomic.Pointer[view]
	// closed is closed when no newer view will come.
	closed <-chan struct{}
}

func newRouter(system *actor.ActorSystem, closed <-chan struct{}) *router {
	r := &router{
		system: system, plain: actor.NewRootContext(system, nil),
		prefix: routerPrefix + system.ID + "/", closed: closed,
	}
	r.latest.Store((&view{}).next(&state{}))
	system.EventStream.Subscribe(r.onEvent)
	return r
}

func (r *router) current() *view { return r.latest.Load() }

// update publishes the view of a new state. Only one goroutine at a time may call it.
func (r *router) update(s *state) {
	former := r.current()
	r.latest.Store(former.next(s))
	close(former.replaced)
}

// onEvent marks a peer as unconfirmed when its connection breaks, so that further requests probe it
// first. A request that is sent over a broken connection would have an unknown outcome.
func (r *router) onEvent(event any) {
	if broken, ok := event.(*remote.EndpointTerminatedEvent); ok {
		for _, p := range r.current().peers {
			if p.host.Address == broken.Address {
				p.hasAnswered.Store(false)
			}
		}
	}
}

// probe sends a host a message without a destination. The host answers with a rejection, which
// proves that the connection works. The caller must close the returned sender.
func (r *router) probe(host *actor.PID) *sender {
	s := r.newSender(timing{left: probeTimeout})
	r.system.Root.RequestWithCustomSender(host, &cluster.ActivationRequest{}, s.pid)
	return s
}

// answers reports whether a host answers a probe in time.
func (r *router) answers(ctx context.Context, host *actor.PID) bool {
	_, hasAnswered := r.askForZone(ctx, host)
	return hasAnswered
}

// askForZone sends a probe, and returns the zone in its answer.
func (r *router) askForZone(ctx context.Context, host *actor.PID) (zone string, hasAnswered bool) {
	sender := r.probe(host)
	defer sender.close()
	select {
	case reply := <-sender.replies:
		return actor.WrapEnvelope(reply).GetHeader(zoneHeader), isRejection(reply)
	case <-time.After(probeTimeout):
	case <-ctx.Done():
	}
	return "", false
}

// flush waits, for at most probeTimeout, until the reachable peers have received everything that
// this process has sent. This provides backpressure, because the queues of remoting are unbounded.
func (r *router) flush(ctx context.Context) {
	var probes sync.WaitGroup
	v := r.current()
	for lease, p := range v.peers {
		if v.process(lease).Suspicion == 0 && p.missedProbes.Load() < missesMax {
			probes.Go(func() { r.answers(ctx, p.host) })
		}
	}
	probes.Wait()
}
