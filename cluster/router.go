package raftcluster

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
)

// A router has the newest view, and gets the replies to this process's requests. All methods are
// safe for concurrent use.
type router struct {
	userMessagesOnly
	system *actor.ActorSystem
	// name has the system's ID, so that no reply reaches a later process at the same address.
	name   string
	latest atomic.Pointer[view]
	// closed is closed when no newer view will come.
	closed <-chan struct{}

	mu      sync.Mutex
	lastID  uint32                // guarded by mu
	waiting map[uint32]chan<- any // guarded by mu
}

func newRouter(system *actor.ActorSystem, closed <-chan struct{}) *router {
	r := &router{
		system: system, name: routerPrefix + system.ID, closed: closed,
		waiting: map[uint32]chan<- any{},
	}
	r.latest.Store((&view{}).next(&state{}))
	system.ProcessRegistry.Add(r, r.name)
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

// expect returns the sender for a request, and the channel for its first reply.
func (r *router) expect() (sender *actor.PID, reply <-chan any) {
	replies := make(chan any, 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastID = max(r.lastID+1, 1)
	r.waiting[r.lastID] = replies
	return &actor.PID{Address: r.system.Address(), Id: r.name, RequestId: r.lastID}, replies
}

// forget ends the wait for a reply, and returns its channel, or nil.
func (r *router) forget(sender *actor.PID) chan<- any {
	r.mu.Lock()
	defer r.mu.Unlock()
	replies := r.waiting[sender.RequestId]
	delete(r.waiting, sender.RequestId)
	return replies
}

// SendUserMessage implements [actor.Process].
func (r *router) SendUserMessage(pid *actor.PID, message any) {
	if replies := r.forget(pid); replies != nil {
		replies <- actor.UnwrapEnvelopeMessage(message)
	}
}
