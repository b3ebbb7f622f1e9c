package subscribe

import (
	"cmp"
	"math"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// HandleInline handles the requests of subscribers on the sender's goroutine. It returns false for
// a GrantCredit of an unknown subscriber, so that the message goes to the mailbox: a Subscribe that
// was sent before the member started may still be waiting there. A request must have a subscriber
// or a sender.
func (h *Hub) HandleInline(message any, sender *actor.PID) bool {
	switch m := message.(type) {
	case *raftpb.Subscribe:
		h.subscribe(m, cmp.Or(m.Subscriber, sender), h.requester(m.Subscriber, sender))
	case *raftpb.Unsubscribe:
		h.unsubscribe(cmp.Or(m.Subscriber, sender), h.requester(m.Subscriber, sender))
	case *actor.Terminated: // inline, so that these cannot pile up in the hub's mailbox
		h.mu.Lock()
		defer h.mu.Unlock()
		h.removeTerminated(m)
	case *raftpb.GrantCredit:
		return h.grant(m, cmp.Or(m.Subscriber, sender))
	default:
		return false
	}
	return true
}

// requester returns the sender of a request if the request names a different actor as its
// subscriber. The sender then needs a reply of its own. Otherwise requester returns nil.
func (h *Hub) requester(subscriber, sender *actor.PID) *actor.PID {
	if subscriber == nil || sender == nil || h.keyOf(subscriber) == h.keyOf(sender) {
		return nil
	}
	return sender
}

// subscribe starts a subscription, and replaces an earlier one of the same subscriber. Index 0
// means from now on, so the subscriber receives all its later proposals (start.go).
func (h *Hub) subscribe(m *raftpb.Subscribe, subscriber, requester *actor.PID) {
	process, exists := h.system.ProcessRegistry.Get(subscriber)
	if !exists || delivery.RunsHandlers(subscriber) {
		delivery.Send(h.system, requester, reject.Invalid("subscribing %q: there is no such actor",
			subscriber.GetId()))
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	applied := node.Index(h.Applied.Load())
	s := &subscription{
		system: h.system, subscriber: subscriber, next: node.Index(m.FromIndex),
		order: h.started, requester: requester, groupID: h.groupID, withResults: m.WithResults,
	}
	s.process, _ = process.(*actor.ActorProcess)
	s.isLocal = s.process != nil || delivery.IsLocal(h.system, subscriber)
	if s.next == 0 {
		s.next = h.nextFromNow(applied)
	}
	s.first, s.previous = s.next, s.next-1
	before := h.subscriptions[h.keyOf(subscriber)]
	switch {
	case !h.open, h.exclusion != "" && s.next > applied && before == nil:
		h.reply(h.stopped(s), subscriber, requester)
		return
	case before != nil:
		h.remove(before)
	case len(h.subscriptions) >= h.subscribersMax:
		h.stats.RecordRejected(raftpb.Code_OVERLOADED)
		h.reply(reject.Overloaded("Config.SubscribersMax reached"), subscriber, requester)
		return
	}
	if s.isFuture() {
		s.start(process)
		return
	}
	h.started++
	h.subscriptions[h.keyOf(subscriber)] = s
	h.Count.Add(1)
	if s.isWatched() {
		process.SendSystemMessage(subscriber, &actor.Watch{Watcher: h.self})
	}
	if m.FromIndex == 0 && !h.catchUp.IsDone {
		h.beginSeeking(s)
	} else if s.next > applied {
		s.start(process)
	}
	h.openResults(s)
	s.renews = needsRenewals(m, process)
	s.grant(cmp.Or(m.Credit, request.CreditDefault), cmp.Or(m.CreditBytes, math.MaxUint64))
	h.setReady(s)
}

// unsubscribe ends a subscription. It replies even if there is none.
func (h *Hub) unsubscribe(subscriber, requester *actor.PID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if s := h.subscriptions[h.keyOf(subscriber)]; s != nil {
		h.end(s, request.EndOf(raftpb.SubscriptionEnded_UNSUBSCRIBED, s.next))
		h.reply(request.EndOf(raftpb.SubscriptionEnded_UNSUBSCRIBED, s.next), requester)
	} else if h.open {
		h.reply(request.EndOf(raftpb.SubscriptionEnded_UNSUBSCRIBED, 0), subscriber, requester)
	} else {
		h.reply(request.EndOf(raftpb.SubscriptionEnded_STOPPED, 0), subscriber, requester)
	}
}

// reply sends a message to each receiver that is not nil.
func (h *Hub) reply(message proto.Message, receivers ...*actor.PID) {
	for _, to := range receivers {
		delivery.Send(h.system, to, message)
	}
}

// grant raises the credit of a subscription. It reports whether the subscriber is known.
func (h *Hub) grant(m *raftpb.GrantCredit, subscriber *actor.PID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.subscriptions[h.keyOf(subscriber)]
	if s != nil {
		s.endRenewals()
		s.grant(m.UpTo, m.UpToBytes)
		h.setReady(s)
	}
	return s != nil || !h.open
}
