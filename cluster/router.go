package raftcluster

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/platform/persystem"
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
	zone string
	// isContacted is set by each message from another process. [reach] clears it in each round of
	// probes.
	isContacted atomic.Bool
	lastID      atomic.Uint64
	latest      atomic.Pointer[view]
	// closed is closed when no newer view will come.
	closed <-chan struct{}
}

// newRouter returns a router with the view of an empty state. The caller closes closed when it will
// call update no more.
func newRouter(system *actor.ActorSystem, closed <-chan struct{}) *router {
	r := &router{
		system: system, plain: actor.NewRootContext(system, nil),
		prefix: routerPrefix + system.ID + "/", closed: closed,
	}
	r.latest.Store((&view{}).next(&roster.State{}))
	system.EventStream.Subscribe(r.onEvent)
	return r
}

// current returns the newest view.
func (r *router) current() *view { return r.latest.Load() }

// update publishes the view of a new state. Only one goroutine at a time may call it.
func (r *router) update(s *roster.State) {
	former := r.current()
	r.latest.Store(former.next(s))
	close(former.replaced)
}

// recordContact records that a message has arrived from a sender. A message from another process
// shows that remoting reaches this one.
func (r *router) recordContact(sender *actor.PID) {
	if !r.isContacted.Load() && sender.Address != r.system.Address() {
		r.isContacted.Store(true)
	}
}

// onEvent marks a peer as unconfirmed when its connection breaks, so that further requests probe it
// first. A request that is sent over a broken connection would have an unknown outcome.
func (r *router) onEvent(event any) {
	if broken, ok := event.(*remote.EndpointTerminatedEvent); ok {
		for _, p := range r.current().peers {
			if p.activator.Address == broken.Address {
				p.hasAnswered.Store(false)
			}
		}
	}
}

// probe sends an activator a message without a destination. The activator answers with a rejection,
// which proves that the connection works. The caller must close the returned sender.
func (r *router) probe(activator *actor.PID) *sender {
	s := r.newSender(timing{left: probeTimeout})
	r.system.Root.RequestWithCustomSender(activator, &cluster.ActivationRequest{}, s.pid)
	return s
}

// answers reports whether an activator answers a probe in time.
func (r *router) answers(ctx context.Context, activator *actor.PID) bool {
	_, hasAnswered := r.askForZone(ctx, activator)
	return hasAnswered
}

// askForZone sends a probe, and returns the zone in its answer.
func (r *router) askForZone(
	ctx context.Context, activator *actor.PID,
) (zone string, hasAnswered bool) {
	sender := r.probe(activator)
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
		if v.Process(lease).Suspicion == 0 && p.missedProbes.Load() < missesMax {
			probes.Go(func() { r.answers(ctx, p.activator) })
		}
	}
	probes.Wait()
}

// zoneOf returns the zone of a member's newest process. The zone is "" for a process that must not
// vote. isKnown is false until the process has answered a probe.
func (r *router) zoneOf(v *view, member uint64) (zone string, isKnown bool) {
	for _, p := range slices.Backward(v.Processes) {
		if !p.IsMember(member) || p.HasEnded {
			continue
		}
		if p.Applicant.System == r.system.ID {
			return r.zone, true
		}
		for _, site := range v.copies.Sites { // the catalog knows a zone before any probe
			if site.System == p.Applicant.System {
				return site.Zone, true
			}
		}
		if zone := v.peers[p.Lease].zone.Load(); zone != nil {
			return *zone, true
		}
	}
	return "", false
}

// knock tests whether a port accepts connections: it connects, and closes the connection.
func (r *router) knock(ctx context.Context, address string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dial := persystem.EdgesOf(r.system).Dial
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	conn, err := dial(ctx, address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// acceptsConnections reports whether a port accepts a connection within probeTimeout.
func (r *router) acceptsConnections(address string) bool {
	return r.knock(context.Background(), address, probeTimeout) == nil
}
