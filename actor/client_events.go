package raft

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/persystem"
	"example.com/raftactor/node"
)

// clientEvents has the subscriptions that all clients of an actor system share. With one for each
// client, each event of the system would visit all groups.
type clientEvents struct {
	system  *actor.ActorSystem
	awaited awaitedReplies

	mu sync.Mutex
	// Guarded by mu. The subscriptions exist while there are clients that are not closed.
	clients         int
	events, notices *eventstream.Subscription
}

var sharedClientEvents = persystem.NewSlot(func(system *actor.ActorSystem) *clientEvents {
	return &clientEvents{system: system}
})

func (c *Client) subscribeToEvents() *clientEvents {
	e := sharedClientEvents.Of(c.system)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clients++; e.clients == 1 {
		e.events = c.system.EventStream.Subscribe(e.onEvent)
		e.notices = async.Notices(c.system).Subscribe(e.onEvent)
	}
	return e
}

func (c *Client) unsubscribeFromEvents() {
	e := sharedClientEvents.Of(c.system)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clients--; e.clients == 0 {
		c.system.EventStream.Unsubscribe(e.events)
		async.Notices(c.system).Unsubscribe(e.notices)
	}
}

// onEvent rejects attempts that get no reply: the actor or its system is gone.
func (e *clientEvents) onEvent(event any) {
	switch event := event.(type) {
	case *actor.DeadLetterEvent:
		if undelivered, ok := event.Message.(*request.Request); ok {
			undelivered.Reject(e.system, reject.Undelivered(event.PID, nil))
		}
	case *node.AddressUnreachable:
		for _, r := range e.awaited.all() {
			r.reject(event.Address)
		}
	}
}
