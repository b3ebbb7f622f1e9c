package subscribe

import (
	"context"
	"slices"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// A subscription "from now on" begins after the applied index. But a member that has just started
// is still applying old commands, from its own log and from its leader's. The subscription cannot
// begin after the leader's commit index either, because the subscriber's own proposals may overtake
// that answer. So such a subscription seeks its start: it skips the commands that were proposed
// before the moment of its Subscribe, and sends SubscriptionStarted at the first later command.

// CatchUp is the progress of a member after its start.
type CatchUp struct {
	// Commit is the member's commit index, and Snapshot the last entry of its snapshot.
	Commit   node.Index
	Snapshot hooks.Position
	// Target is a commit index that the leader has confirmed. Later commands count as new. It is zero
	// until the member knows both this index and the leader's time.
	Target node.Index
	// HasLeader reports whether the member knows a leader now.
	HasLeader bool
	// IsLate reports that the member has been running for so long that its group would have elected a
	// leader by now, if it had a majority.
	IsLate bool
	// IsDone reports that the state machine has no old commands left to apply.
	IsDone bool
}

// SetCatchUp updates the member's progress, and advances the subscriptions that are still looking
// for their first command. It reports whether the hub needs further calls.
func (h *Hub) SetCatchUp(c CatchUp) (isNeeded bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c.Target = max(c.Target, h.catchUp.Target)
	h.catchUp = c
	h.seeking = slices.DeleteFunc(h.seeking, func(s *subscription) bool {
		if s.isSeeking() {
			h.seek(s)
			h.setReady(s)
		}
		return !s.isSeeking()
	})
	return !c.IsDone || len(h.seeking) > 0
}

// The callers of the remaining methods hold mu.

// nextFromNow returns the first index that a subscription from now on may need.
func (h *Hub) nextFromNow(applied node.Index) node.Index {
	if h.catchUp.IsDone {
		return applied + 1
	}
	return max(applied, h.catchUp.Commit) + 1
}

// beginSeeking makes a new subscription skip the commands that were proposed before this moment.
func (h *Hub) beginSeeking(s *subscription) {
	s.call = h.now()
	if h.seek(s); s.isSeeking() {
		h.seeking = append(h.seeking, s)
	}
}

// awaitsLeader reports whether a subscription cannot distinguish old commands from new ones yet,
// because the member has not learned the leader's commit index and time.
func (h *Hub) awaitsLeader(s *subscription) bool { return s.isSeeking() && h.catchUp.Target == 0 }

// seek advances a subscription towards its first command, as far as possible without reading the
// log. Once CatchUp.IsLate is set, seek starts the subscription at its current index if the member
// still lacks CatchUp.Target, or if a requester waits for its reply. The subscriber may then get
// old commands, but it misses no new one.
func (h *Hub) seek(s *subscription) {
	c := &h.catchUp
	if !h.awaitsLeader(s) && c.Snapshot.Index >= s.next && s.isOld(c.Snapshot) {
		s.next = c.Snapshot.Index + 1
	}
	isFound := !h.awaitsLeader(s) && s.next > c.Target
	if isFound || c.IsLate && (h.awaitsLeader(s) || s.requester != nil) {
		h.endSeeking(s)
	} else if !c.HasLeader && s.requester != nil {
		// Reply to the requester now: it may be a program that is just starting, and cannot wait for the
		// other members. The subscription keeps skipping old commands, so the subscriber's own
		// SubscriptionStarted may have a higher index.
		s.reply(s.startedAfter(s.next - 1))
	}
}

// seekInChunk skips the old commands of the chunk, which contains the subscription's next index.
func (h *Hub) seekInChunk(s *subscription) {
	for _, c := range h.chunk.commands[h.chunk.search(s.next):] {
		if c.Index > h.catchUp.Target || !s.isOld(hooks.PositionOf(c)) {
			s.next = c.Index
			h.endSeeking(s)
			return
		}
	}
	if s.next = h.chunk.hi; s.next > h.catchUp.Target {
		h.endSeeking(s)
	}
}

func (h *Hub) endSeeking(s *subscription) {
	s.call, s.first, s.previous = nil, s.next, s.next-1
	if process, exists := s.resolveProcess(); exists {
		s.start(process)
	}
}

func (s *subscription) isSeeking() bool { return s.call != nil }

// isOld reports whether an entry was proposed before the Subscribe. It does not wait, because the
// member knows the leader's time.
func (s *subscription) isOld(entry hooks.Position) bool {
	isOld, _ := s.call.IsAfter(context.Background(), entry)
	return isOld
}
