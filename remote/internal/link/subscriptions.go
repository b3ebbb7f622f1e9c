package link

import (
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A subscription tracks a local actor's subscription at a member of a peer. A different actor may
// send the Subscribe or Unsubscribe, but the member sees only the subscriber as the sender. This
// side therefore copies the replies to the real senders. It also ends the subscription when the
// connection ends. The peer's mutex guards it.
type subscription struct {
	subscriber *actor.PID
	member     MemberName
	// number is the request id on the connection. The member repeats it in each message.
	number uint32
	// next is the first index that the subscriber has not received.
	next uint64
	// starters wait for the reply to their Subscribe, and enders wait for the reply to their
	// Unsubscribe.
	starters, enders []*actor.PID

	isSent   bool // its request was written to the current connection
	isEnding bool // an Unsubscribe is in flight
	// lost is the rejection that arrived in place of a command that could not be delivered, or nil.
	lost *raftpb.Rejected

	// renews is true while this side renews the credit (renewal.go). toucher is nil until the
	// credit is first used up, and used is the Number of the message that has last used it up.
	renews  bool
	toucher *delivery.Toucher
	used    uint64
}

// subscriptionBit is set in the number of each subscription, so that the number cannot collide with
// an ordinary request id of the subscriber.
const subscriptionBit = 1 << 31

func (s *subscription) receivers() []*actor.PID {
	return slices.Concat([]*actor.PID{s.subscriber}, s.starters, s.enders)
}

func (s *subscription) ended(reason raftpb.SubscriptionEnded_Reason) proto.Message {
	if s.lost.GetCode() == raftpb.Code_TOO_LARGE {
		reason = raftpb.SubscriptionEnded_TOO_LARGE
	}
	return &raftpb.SubscriptionEnded{
		Reason: reason, ResumeIndex: s.next, Detail: s.lost.GetDetail(),
	}
}

// recordSubscription gives a Subscribe or an Unsubscribe the number of its subscription. It also
// records a GrantCredit.
func (p *peer) recordSubscription(m *actorMessage, request proto.Message, sender *actor.PID) {
	if _, isGrant := request.(*raftpb.GrantCredit); isGrant {
		p.recordGrant(m)
	}
	subscribe, isStart := request.(*raftpb.Subscribe)
	if _, isEnd := request.(*raftpb.Unsubscribe); !isStart && !isEnd || m.from == "" {
		return
	}
	var senders []*actor.PID
	if sender != nil && p.t.senderName(sender) != m.from {
		senders = append(senders, sender)
	}
	member, _ := ParseName(m.to)
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.findSubscription(m.from, func(s *subscription) bool {
		return !s.isEnding && s.member.matches(member)
	})
	if s != nil && isStart { // the member replaces the old subscription with the new one
		p.removeSubscription(m.from, s)
		s, senders = nil, append(s.starters, senders...)
	}
	if s == nil {
		p.lastSubscription++
		s = &subscription{
			subscriber: p.t.localPID(m.from, m.requestID), member: member,
			number: p.lastSubscription | subscriptionBit, next: subscribe.GetFromIndex(),
		}
		p.subscriptions[m.from] = append(p.subscriptions[m.from], s)
	}
	if isStart {
		s.starters, s.renews = senders, subscribe.Credit == 0 && subscribe.CreditBytes == 0
	} else {
		s.enders, s.isEnding = senders, true
	}
	m.requestID = s.number
}

// markSent records that a message is written to the connection.
func (p *peer) markSent(m *actorMessage) {
	p.withSubscription(m.from, m.requestID, func(s *subscription) { s.isSent = true })
}

// takeReceivers returns the actors that are waiting for a request whose reply will not come on the
// connection. If the request belongs to a subscription, it removes the subscription.
func (p *peer) takeReceivers(name string, requestID uint32) []*actor.PID {
	receivers := []*actor.PID{p.t.localPID(name, requestID)}
	p.withSubscription(name, requestID, func(s *subscription) {
		p.removeSubscription(name, s)
		receivers = s.receivers()
	})
	return receivers
}

// deliverReply sends a message of a member to the actors that are waiting for it.
func (p *peer) deliverReply(name string, requestID uint32, message proto.Message, h headers) {
	var receivers []*actor.PID
	var unsubscribe *actorMessage
	isKnown := p.withSubscription(name, requestID, func(s *subscription) {
		wasEnding := s.isEnding
		receivers, message = p.advance(name, s, message)
		if s.isEnding && !wasEnding {
			unsubscribe = &actorMessage{to: s.member.String(), from: name, requestID: requestID}
			unsubscribe.name = string(proto.MessageName(&raftpb.Unsubscribe{}))
		}
	})
	if !isKnown {
		p.t.cfg.Send(p.t.localPID(name, requestID), delivery.WithHeaders(message, h.decode()))
	}
	if unsubscribe != nil { // send it before the subscriber can subscribe again
		p.send(unsubscribe)
	}
	for _, to := range receivers {
		p.t.cfg.Send(to, delivery.WithHeaders(message, h.decode()))
	}
	if applied, ok := message.(*raftpb.Applied); ok {
		p.renewWhenHandled(name, requestID, applied)
	}
}

// advance applies a message to its subscription, and returns what to send to which actors.
func (p *peer) advance(name string, s *subscription, message proto.Message) (
	receivers []*actor.PID, _ proto.Message,
) {
	switch m := message.(type) {
	case *raftpb.SubscriptionStarted:
		receivers, s.starters, s.next = s.starters, nil, m.PreviousIndex+1
		if strings.HasPrefix(name, "future$") { // a future ends with its first message
			p.removeSubscription(name, s)
		}
	case *raftpb.Applied:
		if s.lost != nil {
			return nil, nil
		}
		s.next = m.Index + 1
	case *raftpb.SubscriptionEnded:
		p.removeSubscription(name, s)
		if s.lost != nil {
			message = s.ended(raftpb.SubscriptionEnded_STOPPED)
		}
		return s.receivers(), message
	case *raftpb.Rejected:
		if m.Outcome != raftpb.Outcome_UNKNOWN {
			p.removeSubscription(name, s)
			return s.receivers(), message
		}
		s.lost, s.isEnding = m, true // the rejection replaces a lost message of the stream
	}
	return append(receivers, s.subscriber), message
}

// endSubscriptions ends the subscriptions of a connection that has ended.
func (p *peer) endSubscriptions() {
	var ended []*subscription
	p.mu.Lock()
	for name := range p.subscriptions {
		ended = append(ended,
			p.takeSubscriptions(name, func(s *subscription) bool { return s.isSent })...)
	}
	p.mu.Unlock()
	for _, s := range ended {
		for _, to := range s.receivers() {
			p.t.cfg.Send(to, s.ended(raftpb.SubscriptionEnded_STOPPED))
		}
	}
}

// forgetSubscriber removes the subscriptions that a terminated actor had at a member.
func (p *peer) forgetSubscriber(name string, member MemberName) {
	p.mu.Lock()
	ended := p.takeSubscriptions(name,
		func(s *subscription) bool { return s.member.matches(member) })
	p.mu.Unlock()
	for _, s := range ended {
		for _, to := range slices.Concat(s.starters, s.enders) {
			p.t.cfg.Send(to, s.ended(raftpb.SubscriptionEnded_UNSUBSCRIBED))
		}
	}
}

// withSubscription calls use under the mutex, and reports whether there is such a subscription.
func (p *peer) withSubscription(name string, number uint32, use func(*subscription)) bool {
	if number&subscriptionBit == 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.findSubscription(name, func(s *subscription) bool { return s.number == number })
	if s != nil {
		use(s)
	}
	return s != nil
}

// The callers of the remaining methods hold the mutex.

func (p *peer) findSubscription(name string, matches func(*subscription) bool) *subscription {
	if k := slices.IndexFunc(p.subscriptions[name], matches); k >= 0 {
		return p.subscriptions[name][k]
	}
	return nil
}

func (p *peer) removeSubscription(name string, s *subscription) {
	p.takeSubscriptions(name, func(other *subscription) bool { return other == s })
}

func (p *peer) takeSubscriptions(name string, matches func(*subscription) bool) []*subscription {
	var taken, kept []*subscription
	for _, s := range p.subscriptions[name] {
		if matches(s) {
			s.endRenewals()
			taken = append(taken, s)
		} else {
			kept = append(kept, s)
		}
	}
	if len(kept) == 0 {
		delete(p.subscriptions, name)
	} else {
		p.subscriptions[name] = kept
	}
	return taken
}
