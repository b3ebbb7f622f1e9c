package subscribe

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// A subscriber that names no credit does not expect to grant any. Unlimited credit would fill its
// mailbox, so the hub renews the default credit each time the subscriber has handled all its
// messages, which a [delivery.Toucher] finds out. The first GrantCredit ends the renewals. The
// Touch follows the last message of the credit, so a subscriber that grants by itself has done so
// before it answers, and its answer has no effect.

// needsRenewals reports whether the hub has to renew the credit of a new subscription. The link
// carries no Touch, and renews the credit itself, in the subscriber's process.
func needsRenewals(m *raftpb.Subscribe, subscriber actor.Process) bool {
	_, isOverLink := subscriber.(delivery.BoundedProcess)
	return m.Credit == 0 && m.CreditBytes == 0 && !isOverLink
}

// renewWhenHandled renews a credit that is used up, as soon as the subscriber has handled its
// messages. The caller holds mu.
func (h *Hub) renewWhenHandled(s *subscription, process actor.Process) {
	if !s.renews || s.number < s.granted {
		return
	}
	if s.toucher == nil {
		send := func(touch any) {
			delivery.SendToSubscriber(h.system, s.subscriber, process, touch)
		}
		s.toucher = delivery.NewToucher(h.system, s.subscriber, send, func() { h.renew(s) })
	}
	s.toucher.Ask()
}

func (h *Hub) renew(s *subscription) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.renews {
		s.grant(s.number+request.CreditDefault, 0)
		h.setReady(s)
	}
}

// endRenewals leaves the credit to the subscriber. The caller holds the hub's mutex.
func (s *subscription) endRenewals() {
	s.toucher.Close()
	s.renews, s.toucher = false, nil
}
