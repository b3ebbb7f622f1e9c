package peers

import "example.com/raftactor/node"

// peerMessages collects outgoing messages until the next flush, in one envelope for each peer. The
// raft actor's goroutine owns it.
type peerMessages struct{ envelopes []*node.PeerEnvelope }

// add appends m to the envelope for its recipient. If m supersedes the envelope's last message, m
// replaces that message. m must be a copy, because the node reuses its messages.
func (p *peerMessages) add(m node.Message) {
	e := p.envelope(m.Head().To)
	if last := len(e.Messages) - 1; last >= 0 && supersedes(m, e.Messages[last]) {
		e.Messages = e.Messages[:last]
	}
	e.Messages = append(e.Messages, m)
}

// supersedes reports whether the message later makes the message earlier unnecessary. For example,
// an acknowledgement of index 7 implies an acknowledgement of index 5. Commit notices (heartbeats
// with Round 0) are cumulative in the same way, and entries carry the commit index, too. Dropping
// an acknowledgement also saves the commit notices that the leader would send in response.
//
// The network may lose any message, so members tolerate the dropped message. Any new field in these
// messages must be cumulative, too, or be compared here.
func supersedes(later, earlier node.Message) bool {
	switch l := later.(type) {
	case *node.AppendEntriesReply:
		e, ok := earlier.(*node.AppendEntriesReply)
		return ok && e.Header == l.Header && e.Success && l.Success && e.Match <= l.Match
	case *node.AppendEntries: // if the follower rejects them, a probe repeats the commit index
		e, ok := earlier.(*node.Heartbeat)
		return ok && e.Header == l.Header && e.Round == 0 && e.Commit <= min(l.Commit, l.PrevIndex)
	case *node.Heartbeat: // a heartbeat with a round requests a reply, so it must be sent
		e, ok := earlier.(*node.Heartbeat)
		return ok && e.Header == l.Header && e.Round == 0 && l.Round == 0 && e.Commit <= l.Commit
	}
	return false
}

// envelope returns the envelope for a peer, and creates it if necessary.
func (p *peerMessages) envelope(to node.ID) *node.PeerEnvelope {
	for _, e := range p.envelopes {
		if e.To == to {
			return e
		}
	}
	e := newEnvelope(to)
	p.envelopes = append(p.envelopes, e)
	return e
}

func newEnvelope(to node.ID) *node.PeerEnvelope {
	e := &struct {
		node.PeerEnvelope
		inline [2]node.Message // saves an allocation for the first two messages
	}{To: to}
	e.Messages = e.inline[:0]
	return &e.PeerEnvelope
}
