package peers

import "example.com/raftactor/node"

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
