package client

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// clientEvents contains the event subscriptions that all clients of an actor system share. If each
// client subscribed by itself, every event of the system would be delivered to the clients of all
// groups.
type clientEvents struct {
	system  *actor.ActorSystem
	awaited awaitedReplies

	mu sync.Mutex
	// Guarded by mu. The subscriptions exist while there are clients that are not closed.
	clients         int
	events, notices *eventstream.Subscription
	// traced lists the clients that have had a request within a trace, by group.
	traced map[string][]*Client
}

var sharedClientEvents = persystem.NewSlot(func(system *actor.ActorSystem) *clientEvents {
	return &clientEvents{system: system, traced: map[string][]*Client{}}
})

func (c *Client) subscribeToEvents() *clientEvents {
	e := sharedClientEvents.Of(c.system)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clients++; e.clients == 1 {
		e.events = c.system.EventStream.Subscribe(e.onEvent)
		e.notices = delivery.Notices(c.system).Subscribe(e.onEvent)
	}
	return e
}

func (c *Client) unsubscribeFromEvents() {
	e := sharedClientEvents.Of(c.system)
	e.mu.Lock()
	defer e.mu.Unlock()
	if c.isTraced.Swap(true) { // setting it keeps a later request from adding the client
		group := actorname.GroupOf(c.members[0])
		others := slices.DeleteFunc(e.traced[group], func(other *Client) bool { return other == c })
		if e.traced[group] = others; len(others) == 0 {
			delete(e.traced, group)
		}
	}
	if e.clients--; e.clients == 0 {
		c.system.EventStream.Unsubscribe(e.events)
		delivery.Notices(c.system).Unsubscribe(e.notices)
	}
}

// followLeaderChanges subscribes the client to the leader changes of the members in its actor
// system, for its traces. A local member holds a request during an election, so the client would
// otherwise not notice the election.
func (c *Client) followLeaderChanges() {
	if c.isTraced.Load() {
		return
	}
	e := sharedClientEvents.Of(c.system)
	e.mu.Lock()
	defer e.mu.Unlock()
	if !c.isTraced.Swap(true) {
		group := actorname.GroupOf(c.members[0])
		e.traced[group] = append(e.traced[group], c)
	}
}

func (e *clientEvents) onLeaderChanged(published *event.LeaderChanged) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.traced[published.Group] {
		c.leaders.record(published.Term, published.Leader, true)
	}
}

// onEvent rejects attempts that get no reply, because the actor or its system is gone. It also
// records new leaders and lost connections.
func (e *clientEvents) onEvent(published any) {
	switch published := published.(type) {
	case *actor.DeadLetterEvent:
		if undelivered, ok := published.Message.(*request.Request); ok {
			undelivered.Reject(e.system, reject.Undelivered(published.PID, nil))
		}
	case *event.LeaderChanged:
		if published.Leader != node.None {
			e.onLeaderChanged(published)
		}
	case *node.AddressUnreachable:
		if !published.NothingInFlight { // else an unsent attempt would get an unknown outcome
			for _, r := range e.awaited.all() {
				r.reject(published.Address)
			}
		}
		routing.ReportLoss(e.system, published.Address)
	default:
		// A loss of remoting's connection rejects no attempt. Replies use a second connection, and
		// remoting returns the unsent requests only after this event, which proves that they have
		// had no effect.
		if address, isLoss := delivery.LostAddress(published); isLoss {
			routing.ReportLoss(e.system, address)
		}
	}
}
