package raft

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// clientEvents has the subscriptions that all clients of an actor system share. With one for each
// client, each event of the system would visit all groups.
type clientEvents struct {
	system          *actor.ActorSystem
	events, notices *eventstream.Subscription
	clients         int // guarded by openClients.mu
	awaited         awaitedReplies
}

// openClients has the systems with a client that is not closed.
var openClients = struct {
	mu       sync.Mutex
	bySystem map[*actor.ActorSystem]*clientEvents // guarded by mu
}{bySystem: map[*actor.ActorSystem]*clientEvents{}}

func (c *Client) subscribeToEvents() *clientEvents {
	openClients.mu.Lock()
	defer openClients.mu.Unlock()
	e := openClients.bySystem[c.system]
	if e == nil {
		e = &clientEvents{system: c.system}
		e.events = c.system.EventStream.Subscribe(e.onEvent)
		e.notices = async.Notices(c.system).Subscribe(e.onEvent)
		openClients.bySystem[c.system] = e
	}
	e.clients++
	return e
}

func (c *Client) unsubscribeFromEvents() {
	openClients.mu.Lock()
	defer openClients.mu.Unlock()
	e := openClients.bySystem[c.system]
	if e.clients--; e.clients == 0 {
		c.system.EventStream.Unsubscribe(e.events)
		async.Notices(c.system).Unsubscribe(e.notices)
		delete(openClients.bySystem, c.system)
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
