package peers

import (
	"slices"
	"sync"
	"sync/atomic"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// TransportReports collects the delivery failures that the transport reports: unreachable peers,
// oversized entries and dropped messages. It is safe for concurrent use.
type TransportReports struct {
	mu sync.Mutex
	// unreachable contains the peers for which a report of a lost connection is waiting in the
	// mailbox. It limits the mailbox to one report for each peer. Guarded by mu.
	unreachable map[node.ID]bool
	// tooLarge stores, for each peer, the latest entry that exceeded the transport's size limit.
	// Guarded by mu.
	tooLarge map[node.ID]largeEntry
	// unsent lists the messages that the transport has dropped because its queue was full.
	unsent []node.Unsent // guarded by mu
	// hasUnsent lets TakeUnsent skip the lock in the common case that unsent is empty.
	hasUnsent atomic.Bool
}

type largeEntry struct {
	term  node.Term // the leader's term when it tried to send the entry
	index node.Index
	bytes int
}

// AddUnsent records a message that the transport has dropped because its queue was full.
func (r *TransportReports) AddUnsent(m *node.AppendEntries) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unsent = append(r.unsent, node.Unsent{Message: m})
	r.hasUnsent.Store(true)
}

// TakeUnsent returns the messages that were dropped since the previous call, as events for the
// node.
func (r *TransportReports) TakeUnsent() []node.Unsent {
	if !r.hasUnsent.Load() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	unsent := r.unsent
	r.unsent = nil
	r.hasUnsent.Store(false)
	return unsent
}

// AddTooLarge records the largest entry of a message that exceeded the transport's size limit. The
// message must contain at least one entry.
func (r *TransportReports) AddTooLarge(m *node.AppendEntries) {
	largest := slices.MaxFunc(m.Entries, func(a, b node.Entry) int {
		return len(a.Data) - len(b.Data)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tooLarge == nil {
		r.tooLarge = map[node.ID]largeEntry{}
	}
	r.tooLarge[m.To] = largeEntry{m.Term, largest.Index, len(largest.Data)}
}

// Problems returns an ENTRY_TOO_LARGE problem for each follower that still lacks an entry that this
// leader could not send because of its size.
func (r *TransportReports) Problems(s *raftpb.Status) (found []*raftpb.Problem) {
	if s.Role != raftpb.Status_LEADER {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range s.Members {
		if e := r.tooLarge[node.ID(m.Id)]; uint64(e.term) == s.Term &&
			uint64(e.index) > m.MatchIndex {
			found = append(found, core.NewProblem(raftpb.Problem_ENTRY_TOO_LARGE, m.Id,
				"entry %d of %d bytes is too large for the transport to member %d, which gets "+
					"nothing after it: raise the transport's limit on that member, and restart it",
				e.index, e.bytes, m.Id))
		}
	}
	return found
}

// AddUnreachable records that a peer is unreachable. It returns true if the caller has to notify
// the raft actor, and false if an earlier report is still in the mailbox.
func (r *TransportReports) AddUnreachable(id node.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.unreachable[id]
	if r.unreachable == nil {
		r.unreachable = map[node.ID]bool{}
	}
	r.unreachable[id] = true
	return !known
}

// RemoveUnreachable records that the raft actor has received the report about a peer, so that the
// next lost connection is reported again.
func (r *TransportReports) RemoveUnreachable(id node.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.unreachable, id)
}
