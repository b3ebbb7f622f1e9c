package link

import (
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A member renews the credit of a subscriber that names none, whenever the subscriber answers a
// Touch. A connection carries only the messages of Raft, so here the subscriber's own side sends
// the Touch, and then an ordinary GrantCredit. The member needs to know nothing about it.

// creditDefault is the credit of a Subscribe that names none. It is a part of the protocol.
const creditDefault = 1024

// renewWhenHandled renews a credit that a message has used up, as soon as the subscriber has
// handled that message. Call it after the message was sent to the subscriber.
func (p *peer) renewWhenHandled(name string, number uint32, m *raftpb.Applied) {
	if m.Number%creditDefault != 0 {
		return
	}
	p.withSubscription(name, number, func(s *subscription) {
		if !s.renews || s.isEnding {
			return
		}
		if s.toucher == nil {
			send := func(touch any) { p.t.cfg.Send(s.subscriber, touch) }
			s.toucher = delivery.NewToucher(p.t.cfg.Actors, s.subscriber, send,
				func() { p.renew(name, number) })
		}
		s.used = m.Number
		s.toucher.Ask()
	})
}

// renew grants a subscription further credit, unless it has ended or the subscriber has granted
// some.
func (p *peer) renew(name string, number uint32) {
	var m *actorMessage
	var grant proto.Message
	p.withSubscription(name, number, func(s *subscription) {
		if s.renews && !s.isEnding {
			m = &actorMessage{to: s.member.String(), from: name, requestID: number}
			grant = &raftpb.GrantCredit{UpTo: s.used + creditDefault}
		}
	})
	if m == nil {
		return
	}
	if err := m.encode(grant); err != nil {
		p.undelivered(m)
		return
	}
	p.send(m)
}

// recordGrant leaves the credit to a subscriber that has sent a GrantCredit.
func (p *peer) recordGrant(m *actorMessage) {
	member, _ := ParseName(m.to)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.subscriptions[m.from] {
		if s.member.matches(member) {
			s.endRenewals()
		}
	}
}

func (s *subscription) endRenewals() {
	s.toucher.Close()
	s.renews, s.toucher = false, nil
}
