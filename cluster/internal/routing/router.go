package routing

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

// A Router holds the newest view of the cluster, and creates the senders for this process's
// requests. All methods are safe for concurrent use.
type Router struct {
	System *actor.ActorSystem
	// Plain is a root context without the application's middleware.
	Plain *actor.RootContext
	// prefix begins the ID of each sender. It contains the actor system's ID, so that no reply
	// reaches a later process at the same address.
	prefix string
	// Zone is the zone of this process. It is "" if the process has none, or if its member must not
	// vote.
	Zone string
	// isContacted is set by each message from another process. [Reach] clears it in each round of
	// probes.
	isContacted atomic.Bool
	lastID      atomic.Uint64
	latest      atomic.Pointer[View]
	// Closed is closed when no newer view will come.
	Closed <-chan struct{}

	// Losses covers all couriers of this process.
	Losses *Losses
	// actors delivers to the subscribed actors of this process.
	actors *Courier
	// reporting contains the topics for which reportStopped waits.
	reporting sync.Map
}

// NewRouter returns a router with the view of an empty state. The caller closes closed when it will
// call Update no more.
func NewRouter(system *actor.ActorSystem, closed <-chan struct{}) *Router {
	r := &Router{
		System: system, Plain: actor.NewRootContext(system, nil),
		prefix: routerPrefix + system.ID + "/", Closed: closed,
		Losses: &Losses{logger: system.Logger()},
	}
	r.actors = r.newCourier(r.postToActor)
	r.latest.Store((&View{}).Next(&roster.State{}))
	system.EventStream.Subscribe(r.onEvent)
	return r
}

func (r *Router) isClosed() bool {
	select {
	case <-r.Closed:
		return true
	default:
		return false
	}
}

// Current returns the newest view.
func (r *Router) Current() *View { return r.latest.Load() }

// Update publishes the view of a new state. Only one goroutine at a time may call it.
func (r *Router) Update(s *roster.State) {
	former := r.Current()
	r.latest.Store(former.Next(s))
	close(former.Replaced)
}

// RecordContact records that a message has arrived from a sender. A message from another process
// shows that remoting reaches this one.
func (r *Router) RecordContact(sender *actor.PID) {
	if !r.isContacted.Load() && sender.Address != r.System.Address() {
		r.isContacted.Store(true)
	}
}

// onEvent marks a peer as unconfirmed when its connection breaks, so that further requests probe it
// first. A request that is sent over a broken connection would have an unknown outcome.
func (r *Router) onEvent(event any) {
	if broken, ok := event.(*remote.EndpointTerminatedEvent); ok {
		for _, p := range r.Current().Peers {
			if p.Activator.Address == broken.Address {
				p.HasAnswered.Store(false)
			}
		}
	}
}

// Probe sends an activator a message without a destination. The activator answers with a rejection,
// which proves that the connection works. The caller must close the returned sender.
func (r *Router) Probe(activator *actor.PID) *Sender {
	s := r.NewSender(Timing{Left: ProbeTimeout})
	r.System.Root.RequestWithCustomSender(activator, &cluster.ActivationRequest{}, s.PID)
	return s
}

// answers reports whether an activator answers a probe in time.
func (r *Router) answers(ctx context.Context, activator *actor.PID) bool {
	_, hasAnswered := r.askForZone(ctx, activator)
	return hasAnswered
}

// askForZone sends a probe, and returns the zone in its answer.
func (r *Router) askForZone(
	ctx context.Context, activator *actor.PID,
) (zone string, hasAnswered bool) {
	sender := r.Probe(activator)
	defer sender.Close()
	select {
	case reply := <-sender.Replies:
		return actor.WrapEnvelope(reply).GetHeader(ZoneHeader), IsRejection(reply)
	case <-time.After(ProbeTimeout):
	case <-ctx.Done():
	}
	return "", false
}

// Flush waits, for at most ProbeTimeout, until the reachable peers have received everything that
// this process has sent. This provides backpressure, because the queues of remoting are unbounded.
func (r *Router) Flush(ctx context.Context) {
	var probes sync.WaitGroup
	v := r.Current()
	for lease, p := range v.Peers {
		if v.Process(lease).Suspicion == 0 && p.missedProbes.Load() < missesMax {
			probes.Go(func() { r.answers(ctx, p.Activator) })
		}
	}
	probes.Wait()
}

// ZoneOf returns the zone of a member's newest process. The zone is "" for a process that must not
// vote. isKnown is false until the process has answered a probe.
func (r *Router) ZoneOf(v *View, member uint64) (zone string, isKnown bool) {
	for _, p := range slices.Backward(v.Processes) {
		if !p.IsMember(member) || p.HasEnded {
			continue
		}
		if p.Applicant.System == r.System.ID {
			return r.Zone, true
		}
		for _, site := range v.Copies.Sites { // the catalog knows a zone before any probe
			if site.System == p.Applicant.System {
				return site.Zone, true
			}
		}
		if zone := v.Peers[p.Lease].zone.Load(); zone != nil {
			return *zone, true
		}
	}
	return "", false
}

// Knock tests whether a port accepts connections: it connects, and closes the connection.
func (r *Router) Knock(ctx context.Context, address string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dial := persystem.EdgesOf(r.System).Dial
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

// AcceptsConnections reports whether a port accepts a connection within ProbeTimeout.
func (r *Router) AcceptsConnections(address string) bool {
	return r.Knock(context.Background(), address, ProbeTimeout) == nil
}
