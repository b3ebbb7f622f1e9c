package peers

import (
	"math"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/node"
)

// An Outbox collects outgoing messages in one envelope for each peer, and sends the envelopes.
type Outbox struct {
	*core.Member
	addresses *AddressBook

	peerMessages peerMessages
}

// NewOutbox returns an empty outbox.
func NewOutbox(m *core.Member, addresses *AddressBook) *Outbox {
	return &Outbox{Member: m, addresses: addresses}
}

// Envelope returns the envelope that the next Flush sends to a peer. The caller may add to it.
func (o *Outbox) Envelope(to node.ID) *node.PeerEnvelope { return o.peerMessages.envelope(to) }

// Flush sends all envelopes.
func (o *Outbox) Flush() {
	m := &o.peerMessages
	for i, e := range m.envelopes {
		o.Send(e)
		m.envelopes[i] = nil
	}
	m.envelopes = m.envelopes[:0]
}

// Send passes an envelope to the transport at once, without waiting for Flush.
func (o *Outbox) Send(e *node.PeerEnvelope) {
	o.SendTo(e.To, o.addresses.AddressOf(e.To), e)
}

// SendTo sends an envelope to a member at an address. It is safe for concurrent use.
func (o *Outbox) SendTo(peer node.ID, address string, e *node.PeerEnvelope) {
	e.Group, e.From, e.To = o.Config.Group, o.Config.ID, peer
	if o.Logger.IsTrace() {
		TraceEnvelope(o.Logger, "sent", e)
	}
	o.Link.Send(peer, address, e)
}

// ChunkRoom returns the size of the largest snapshot chunk that fits into the link's queue to a
// peer now, or zero if the queue is full. It is safe for concurrent use.
func (o *Outbox) ChunkRoom(peer node.ID, address string) int {
	if o.LinkHooks != nil {
		return o.LinkHooks.ChunkRoom(peer, address)
	}
	return math.MaxInt
}
