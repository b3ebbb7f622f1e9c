package raft

import (
	"maps"
	"slices"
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
	clients         map[*Client]struct{} // guarded by openClients.mu
}

// openClients has the systems with a client that is not closed.
var openClients = struct {
	mu       sync.Mutex
	bySystem map[*actor.ActorSystem]*clientEvents // guarded by mu
}{bySystem: map[*actor.ActorSystem]*clientEvents{}}

func (c *Client) subscribeToEvents() {
	openClients.mu.Lock()
	defer openClients.mu.Unlock()
	e := openClients.bySystem[c.system]
	if e == nil {
		e = &clientEvents{system: c.system, clients: map[*Client]struct{}{}}
		e.events = c.system.EventStream.Subscribe(e.onEvent)
		e.notices = async.Notices(c.system).Subscribe(e.onEvent)
		openClients.bySystem[c.system] = e
	}
	e.clients[c] = struct{}{}
}

func (c *Client) unsubscribeFromEvents() {
	openClients.mu.Lock()
	defer openClients.mu.Unlock()
	e := openClients.bySystem[c.system]
	if delete(e.clients, c); len(e.clients) == 0 {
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
		openClients.mu.Lock()
		clients := slices.Collect(maps.Keys(e.clients))
		openClients.mu.Unlock()
		for _, c := range clients {
			c.remoteRequests.reject(event.Address)
		}
	}
}
