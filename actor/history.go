package raft

import (
	"sync"

	"example.com/raftactor/internal/extension"
	"example.com/raftactor/node"
)

// history implements [extension.History]. A member that starts applies old entries, from its own
// log and from the leader's. Two events prove that an entry is newer than the start: the member has
// elected its leader, or the leader has confirmed a lower commit index.
type history struct {
	*core

	mu sync.Mutex
	// Guarded by mu. Only the raft actor writes them.

	end extension.Position
	// startTerm is the term at the start, and electedTerm the first later one whose leader has this
	// member's vote, or zero.
	startTerm, electedTerm Term
	// readIndex is the first one that a leader has confirmed, or zero.
	readIndex Index
}

// update publishes the end of the log, and records an election.
func (h *history) update(now *node.Status) {
	lastTerm, _ := h.storage.Log().Term(now.LastIndex) // zero for an empty log
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end = extension.Position{Index: now.LastIndex, Term: lastTerm}
	hasElected := now.Leader != node.None && now.Leader == now.Vote && now.Term > h.startTerm
	if hasElected && h.electedTerm == 0 {
		h.electedTerm = now.Term
	}
}

func (h *history) onReadIndex(index Index) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.readIndex == 0 {
		h.readIndex = index
	}
}

// End implements [extension.History].
func (h *history) End() extension.Position {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.end
}

// IsAfterStart implements [extension.History].
func (h *history) IsAfterStart(p extension.Position) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.electedTerm != 0 && p.Term >= h.electedTerm ||
		h.readIndex != 0 && p.Index > h.readIndex
}
