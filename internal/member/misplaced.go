package member

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/keeper"
)

// misplacedFounders are the founders that send from a different address than the one in this
// member's Founders. A new group then does not form, although all its founders run. The zero value
// is ready for use, and safe for concurrent use.
type misplacedFounders struct {
	mu    sync.Mutex
	heard map[raft.ID]misplacement // guarded by mu
}

type misplacement struct {
	detail string
	// last is the time of the founder's last message.
	last time.Time
}

// check records where a founder runs. It returns the description of a new mistake, or "".
func (m *misplacedFounders) check(founders []raft.Member, a keeper.Arrival) string {
	if !a.IsEmpty || a.Message == nil || a.From == "" {
		return ""
	}
	h := a.Message.Head()
	k := slices.IndexFunc(founders, func(f raft.Member) bool { return f.ID == h.From })
	m.mu.Lock()
	defer m.mu.Unlock()
	if k < 0 || h.Group != 0 || founders[k].Address == a.From { // a member of a group may move
		delete(m.heard, h.From)
		return ""
	}
	if m.heard == nil {
		m.heard = map[raft.ID]misplacement{}
	}
	_, isKnown := m.heard[h.From]
	detail := fmt.Sprintf("founder %d runs at %q, but this member's Founders has %q: give all "+
		"founders the same Founders", h.From, a.From, founders[k].Address)
	m.heard[h.From] = misplacement{detail, time.Now()}
	if isKnown {
		return ""
	}
	return detail
}

// notes returns a status note for each founder that has recently sent messages from an unexpected
// address.
func (m *misplacedFounders) notes() (notes []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(m.heard)) {
		if time.Since(m.heard[id].last) < strangerAge {
			notes = append(notes, m.heard[id].detail)
		}
	}
	return notes
}
