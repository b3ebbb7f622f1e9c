package peers

import (
	"slices"
	"sync"
	"sync/atomic"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// TransportReports are the members for which a peerUnreachable is in the mailbox, so that there is
// one at most.
type TransportReports struct {
	mu          sync.Mutex
	unreachable map[node.ID]bool // guarded by mu
	// tooLarge has the last entry to a member that was too large for the transport. Guarded by mu.
	tooLarge map[node.ID]largeEntry
	// unsent has the messages for which the transport had no room. hasUnsent spares most turns the
	// lock.
	unsent    []node.Unsent // guarded by mu
	hasUnsent atomic.Bool
}

type largeEntry struct {
	term  node.Term // of the leader that has sent it
	index node.Index
	bytes int
}

func (l *TransportReports) AddUnsent(m *node.AppendEntries) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsent = append(l.unsent, node.Unsent{Message: m})
	l.hasUnsent.Store(true)
}

func (l *TransportReports) TakeUnsent() []node.Unsent {
	if !l.hasUnsent.Load() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	unsent := l.unsent
	l.unsent = nil
	l.hasUnsent.Store(false)
	return unsent
}

func (l *TransportReports) AddTooLarge(m *node.AppendEntries) {
	largest := slices.MaxFunc(m.Entries, func(a, b node.Entry) int {
		return len(a.Data) - len(b.Data)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tooLarge == nil {
		l.tooLarge = map[node.ID]largeEntry{}
	}
	l.tooLarge[m.To] = largeEntry{m.Term, largest.Index, len(largest.Data)}
}

// Problems returns the entries that a leader cannot send to the members that lack them.
func (l *TransportReports) Problems(s *raftpb.Status) (found []*raftpb.Problem) {
	if s.Role != raftpb.Status_LEADER {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range s.Members {
		if e := l.tooLarge[node.ID(m.Id)]; uint64(e.term) == s.Term &&
			uint64(e.index) > m.MatchIndex {
			found = append(found, core.NewProblem(raftpb.Problem_ENTRY_TOO_LARGE, m.Id,
				"entry %d of %d bytes is too large for the transport to member %d, which gets "+
					"nothing after it: raise the transport's limit on that member, and restart it",
				e.index, e.bytes, m.Id))
		}
	}
	return found
}

// AddUnreachable adds a member, and reports whether it is new.
func (l *TransportReports) AddUnreachable(id node.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.unreachable[id]
	if l.unreachable == nil {
		l.unreachable = map[node.ID]bool{}
	}
	l.unreachable[id] = true
	return !known
}

func (l *TransportReports) RemoveUnreachable(id node.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.unreachable, id)
}
