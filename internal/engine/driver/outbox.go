package driver

import (
	"math"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// An outbox sends envelopes to the other members.
type outbox struct {
	*core.Member
	addresses *addressBook

	peerMessages peerMessages
}

// peerMessages are the messages of the current turn, in one envelope for each peer. Owned by the
// raft actor.
type peerMessages struct{ envelopes []*node.PeerEnvelope }

// add adds a message to the envelope of its receiver, in place of the last one if it supersedes
// that. The message must be a copy, not the node's own.
func (o *peerMessages) add(m node.Message) {
	e := o.envelope(m.Head().To)
	if last := len(e.Messages) - 1; last >= 0 && supersedes(m, e.Messages[last]) {
		e.Messages = e.Messages[:last]
	}
	e.Messages = append(e.Messages, m)
}

// supersedes reports whether a message makes the message before it unnecessary. Acknowledgements
// and commit notices are cumulative, so the receiver needs only the newest. A leader would answer
// each acknowledgement with further commit notices.
//
// The network may lose any message, so members of all releases handle the gap. A new field of these
// messages must be cumulative, too, or be compared here.
func supersedes(later, earlier node.Message) bool {
	switch l := later.(type) {
	case *node.AppendEntriesReply:
		e, ok := earlier.(*node.AppendEntriesReply)
		return ok && e.Header == l.Header && e.Success && l.Success && e.Match <= l.Match
	case *node.Heartbeat: // one with a round requests a reply
		e, ok := earlier.(*node.Heartbeat)
		return ok && e.Header == l.Header && e.Round == 0 && l.Round == 0 && e.Commit <= l.Commit
	}
	return false
}

// envelope returns the envelope for a member.
func (o *peerMessages) envelope(to node.ID) *node.PeerEnvelope {
	for _, e := range o.envelopes {
		if e.To == to {
			return e
		}
	}
	e := newEnvelope(to)
	o.envelopes = append(o.envelopes, e)
	return e
}

func newEnvelope(to node.ID) *node.PeerEnvelope {
	e := &struct {
		node.PeerEnvelope
		room [2]node.Message // for the first messages
	}{PeerEnvelope: node.PeerEnvelope{To: to}}
	e.Messages = e.room[:0]
	return &e.PeerEnvelope
}

// flush sends all envelopes.
func (o *outbox) flush() {
	m := &o.peerMessages
	for i, e := range m.envelopes {
		o.send(e)
		m.envelopes[i] = nil
	}
	m.envelopes = m.envelopes[:0]
}

// send sends an envelope through the transport.
func (o *outbox) send(e *node.PeerEnvelope) {
	o.sendTo(e.To, o.addresses.addressOf(e.To), e)
}

// sendTo sends an envelope to a member at an address. It is safe for concurrent use.
func (o *outbox) sendTo(peer node.ID, address string, e *node.PeerEnvelope) {
	e.Group, e.From, e.To = o.Config.Group, o.Config.ID, peer
	if o.Logger.IsTrace() {
		traceEnvelope(o.Logger, "sent", e)
	}
	o.Link.Send(peer, address, e)
}

// chunkRoom returns the size of the largest chunk that the link takes now, or zero. It is safe for
// concurrent use.
func (o *outbox) chunkRoom(peer node.ID, address string) int {
	if o.OwnLink != nil {
		return o.OwnLink.ChunkRoom(peer, address)
	}
	return math.MaxInt
}
