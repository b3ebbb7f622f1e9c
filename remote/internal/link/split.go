package link

import (
	"slices"

	"example.com/raftactor/node"
)

// split divides an envelope into parts by kind of connection, and passes each part to send. A part
// contains at most frameBytes, or a single message or request. Once send has failed for a part, the
// remaining parts of that kind are dropped. If pieceBytes is not zero, it also limits the size of
// the parts, and of the entries in one message.
func (m *member) split(
	e *node.PeerEnvelope, pieceBytes int, send func(connKind, *node.PeerEnvelope) bool,
) {
	partBytes := frameBytes
	if pieceBytes > 0 {
		e.Messages, partBytes = splitEntries(e.Messages, pieceBytes), min(pieceBytes, frameBytes)
	}
	if len(e.Messages) == 1 && len(e.Forwards) == 0 && e.Chunk == nil && e.Ack == nil &&
		e.Checksum == nil && e.Room == nil { // most envelopes
		send(connFor(e.Messages[0]), e)
		return
	}
	var parts [connKinds]*node.PeerEnvelope
	var sizes [connKinds]int
	var failed [connKinds]bool
	flush := func(kind connKind) {
		if parts[kind] != nil && failed[kind] {
			dropForwards(parts[kind])
		} else if parts[kind] != nil {
			failed[kind] = !send(kind, parts[kind])
		}
		parts[kind], sizes[kind] = nil, 0
	}
	part := func(kind connKind, bytes int) *node.PeerEnvelope {
		if sizes[kind]+bytes > partBytes {
			flush(kind)
		}
		if parts[kind] == nil {
			parts[kind] = &node.PeerEnvelope{Group: e.Group, From: e.From, To: e.To}
		}
		sizes[kind] += bytes
		return parts[kind]
	}
	for _, message := range e.Messages {
		p := part(connFor(message), messageBytes(message))
		p.Messages = append(p.Messages, message)
	}
	for _, f := range e.Forwards {
		p := part(entriesConn, itemBytes+f.Bytes())
		p.Forwards = append(p.Forwards, f)
	}
	if e.Chunk != nil {
		part(snapshotConn, 0).Chunk = e.Chunk
	}
	if e.Ack != nil {
		part(controlConn, 0).Ack = e.Ack
	}
	if e.Checksum != nil {
		part(controlConn, 0).Checksum = e.Checksum
	}
	if e.Room != nil {
		part(controlConn, 0).Room = e.Room
	}
	for kind := range connKinds {
		flush(kind)
	}
}

// splitEntries replaces each large AppendEntries with several consecutive messages, between which
// other groups can take their turns. Each contains at least one entry, and further entries up to
// pieceBytes.
func splitEntries(messages []node.Message, pieceBytes int) []node.Message {
	for i := 0; i < len(messages); i++ {
		whole, ok := messages[i].(*node.AppendEntries)
		if !ok {
			continue
		}
		n, bytes := 0, 0
		for ; n < len(whole.Entries); n++ {
			if bytes += node.EntriesBytes(whole.Entries[n : n+1]); n > 0 && bytes > pieceBytes {
				break
			}
		}
		if n < len(whole.Entries) {
			rest, last := *whole, &whole.Entries[n-1]
			rest.PrevIndex, rest.PrevTerm, rest.Entries = last.Index, last.Term, whole.Entries[n:]
			whole.Entries = whole.Entries[:n:n]
			messages = slices.Insert(messages, i+1, node.Message(&rest))
		}
	}
	return messages
}

// connFor returns the kind of connection for a message.
func connFor(m node.Message) connKind {
	switch m.(type) {
	case *node.AppendEntries, *node.TimeoutNow:
		return entriesConn
	}
	if isCommitNotice(m) {
		return entriesConn
	}
	return controlConn
}

// isCommitNotice reports whether a message carries only the commit index. Under load, entries
// follow within microseconds, and the notice shares their frame. A frame of its own would wake both
// processes.
func isCommitNotice(m node.Message) bool {
	h, ok := m.(*node.Heartbeat)
	return ok && h.Round == 0
}

// isUrgent reports whether an envelope must not wait for others.
func isUrgent(e *node.PeerEnvelope) bool {
	for _, m := range e.Messages {
		if !isCommitNotice(m) {
			return true
		}
	}
	return len(e.Messages) == 0 || len(e.Forwards) > 0
}
