package raftcluster

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
)

// A router has the newest view, and makes the senders of this process's requests. All methods are
// safe for concurrent use.
type router struct {
	system *actor.ActorSystem
	// plain has none of the program's middleware.
	plain *actor.RootContext
	// prefix has the system's ID, so that no reply reaches a later process at the same address.
	prefix string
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

// update is called by one goroutine.
func (r *router) update(s *state) {
	former := r.current()
	r.latest.Store(former.next(s))
	close(former.replaced)
}

// onEvent keeps further requests from a broken connection, where their outcome would be unknown.
func (r *router) onEvent(event any) {
	if broken, ok := event.(*remote.EndpointTerminatedEvent); ok {
		for _, p := range r.current().peers {
			if p.host.Address == broken.Address {
				p.hasAnswered.Store(false)
			}
		}
	}
}

// A sender takes the first reply to one message. Each has a PID of its own, as a future has, so
// that a grain can tell its callers apart.
type sender struct {
	userMessagesOnly
	pid *actor.PID
	// replies gets the reply in its envelope, if it has one.
	replies chan any
}

// newSender returns a sender that gets replies until forget.
func (r *router) newSender() *sender {
	id, s := r.lastID.Add(1), &sender{replies: make(chan any, 1)}
	s.pid, _ = r.system.ProcessRegistry.Add(s, r.prefix+strconv.FormatUint(id, 36))
	s.pid.RequestId = uint32(id)
	return s
}

func (r *router) forget(s *sender) { r.system.ProcessRegistry.Remove(s.pid) }

// SendUserMessage implements [actor.Process].
func (s *sender) SendUserMessage(_ *actor.PID, message any) {
	select {
	case s.replies <- message:
	default:
	}
}

// probe sends a host a message without a destination, which it rejects. The caller forgets the
// sender.
func (r *router) probe(host *actor.PID) *sender {
	s := r.newSender()
	r.system.Root.RequestWithCustomSender(host, &cluster.ActivationRequest{}, s.pid)
	return s
}

// answers reports whether a host answers a probe in time.
func (r *router) answers(ctx context.Context, host *actor.PID) bool {
	sender := r.probe(host)
	defer r.forget(sender)
	select {
	case reply := <-sender.replies:
		return isRejection(reply)
	case <-time.After(probeTimeout):
	case <-ctx.Done():
	}
	return false
}

// flush waits until the peers that work have got what this process has sent, or for a moment.
// Remoting has no limit for its queues.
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
