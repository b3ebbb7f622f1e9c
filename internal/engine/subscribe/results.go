package subscribe

import (
	"bytes"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// SetResults gives the hub the results of its state machine. Call it before the first chunk.
func (h *Hub) SetResults(results hooks.Results) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.results = results
}

// The callers of the remaining methods hold mu.

// firstResult returns the first index from which the member can send results.
func (h *Hub) firstResult() node.Index {
	if h.results == nil || h.exclusion != "" { // the member's state may have diverged
		return node.Index(h.Applied.Load()) + 1
	}
	_, floor := h.results.After(0)
	return floor + 1
}

// readsResults reports whether a subscription gets its next command from the results that the state
// machine keeps, instead of from the log.
func (h *Hub) readsResults(s *subscription) bool {
	return s.withResults && !s.isSeeking() && h.results != nil && h.exclusion == "" &&
		s.next >= h.firstResult()
}

// publishResults is [subscription.publish] for a subscription with results. applied is a lower
// bound on the state machine's applied index.
func (h *Hub) publishResults(
	s *subscription, process actor.Process, applied node.Index, countMax int,
) (count int) {
	s.start(process)
	if !h.readsResults(s) {
		return 0
	}
	for group := h.groupID(); ; {
		next, floor := h.results.After(s.next - 1)
		if len(next) == 0 {
			if s.next > floor {
				s.next = max(s.next, applied+1)
			}
			return count
		}
		for k := range next {
			if count == countMax || s.isOutOfCredit() {
				return count
			}
			s.sendResult(process, &next[k], group)
			count++
		}
	}
}

func (s *subscription) sendResult(process actor.Process, a *hooks.Applied, group uint64) {
	c := &a.Command
	m := &raftpb.Applied{
		Index: uint64(c.Index), Term: uint64(c.Term), TimeUnixNano: c.Time.UnixNano(),
		Version: c.Version, GroupId: group, PreviousIndex: uint64(s.previous), Number: s.number + 1,
		Command: c.Data, Result: a.Result,
	}
	if s.isLocal { // the state machine keeps the originals
		m.Command, m.Result = bytes.Clone(m.Command), bytes.Clone(m.Result)
	}
	s.number, s.sentBytes = m.Number, s.sentBytes+m.CreditBytes()
	s.previous, s.next = c.Index, c.Index+1
	s.sendApplied(process, m)
}

// skipToResults advances a subscription whose next index is before the first available result. It
// skips the entries of the chunk that are not commands, because a snapshot may end with such
// entries. It reports whether the subscription can continue.
func (h *Hub) skipToResults(s *subscription) bool {
	k := h.chunk.search(s.next)
	if k == len(h.chunk.commands) {
		s.next = h.chunk.hi
		return true
	}
	s.next = h.chunk.commands[k].Index
	return h.readsResults(s)
}

// resultMissing returns the last message for a subscription whose next result the member cannot
// send.
func (h *Hub) resultMissing(s *subscription) *raftpb.SubscriptionEnded {
	if h.exclusion != "" {
		return h.stopped(s)
	}
	return EndOf(raftpb.SubscriptionEnded_SNAPSHOT, max(h.firstResult(), s.next+1))
}
