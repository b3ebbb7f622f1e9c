package subscribe

import (
	"bytes"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// SetResults gives the hub the results of its state machine. Call it before the first Restore or
// Apply. The hub gets no chunk until the first snapshot is restored, so the history then knows
// which commands it lacks.
func (h *Hub) SetResults(results hooks.Results) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.results.Store(&results)
	results.SetOutvoted(h.isOutvoted)
}

// SetOutvoted calls [hooks.Results.SetOutvoted].
func (h *Hub) SetOutvoted(isOutvoted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isOutvoted = isOutvoted
	if results := h.results.Load(); results != nil {
		(*results).SetOutvoted(isOutvoted)
	}
}

// Extent describes the results that the state machine keeps.
func (h *Hub) Extent() hooks.Extent {
	if results := h.results.Load(); results != nil {
		return (*results).Extent()
	}
	return hooks.Extent{}
}

// ForgetResults calls [hooks.Results.Forget].
func (h *Hub) ForgetResults() {
	if results := h.results.Load(); results != nil {
		(*results).Forget()
	}
}

// resultsFetched reports the end of a [hooks.ResultReader.Fetch].
type resultsFetched struct {
	subscription *subscription
	// hole is the range that the history lacks. It is empty after a success.
	hole Gap
}

func (*resultsFetched) IgnoreDeadLetterLogging() {}

// The callers of the remaining methods hold mu.

// readsResults reports whether a subscription gets its next command from the results that the state
// machine keeps, instead of from the log. An excluded member's state may have diverged.
func (h *Hub) readsResults(s *subscription) bool {
	isInHole := s.hole.Lo <= s.next && s.next < s.hole.Hi
	return s.withResults && !s.isSeeking() && h.results.Load() != nil && h.exclusion == "" &&
		!isInHole
}

// openResults makes the history keep what a subscription needs, as soon as that is known.
func (h *Hub) openResults(s *subscription) {
	if s.results == nil && h.readsResults(s) {
		s.results = (*h.results.Load()).NewReader(s.next - 1)
	}
}

// publishResults is [subscription.publish] for a subscription with results. applied is a lower
// bound on the state machine's applied index.
func (h *Hub) publishResults(
	s *subscription, process actor.Process, applied node.Index, countMax int,
) (count int) {
	if !h.readsResults(s) {
		return 0
	}
	h.openResults(s)
	a := new(hooks.Applied)
	for group := h.groupID(); count < countMax && !s.isOutOfCredit(); count++ {
		presence := s.results.Next(s.next-1, a)
		if presence == hooks.NotInMemory {
			h.fetch(s)
			break
		}
		if s.start(process); presence == hooks.NotYetApplied {
			s.next = max(s.next, applied+1)
			break
		}
		s.sendResult(process, a, group)
	}
	return count
}

// fetch reads the disk on a different goroutine, because the raft actor takes mu, too.
func (h *Hub) fetch(s *subscription) {
	s.isFetching = true
	reader, next := s.results, s.next
	go func() {
		missingThrough := reader.Fetch(next - 1)
		delivery.Post(h.system, h.self, &resultsFetched{s, Gap{Lo: next, Hi: missingThrough + 1}})
	}()
}

// onFetched continues a subscription. In a hole, the log decides whether a command is missing.
func (h *Hub) onFetched(m *resultsFetched) {
	if s := m.subscription; h.subscriptions[h.keyOf(s.subscriber)] == s {
		s.isFetching, s.hole = false, m.hole
		h.setReady(s)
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

// skipToResults advances a subscription whose next index is in a hole of the history. It skips the
// entries of the chunk that are not commands, because a snapshot may end with such entries. It
// reports whether the subscription can continue.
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
	resume := s.hole.Hi
	if h.results.Load() == nil {
		resume = node.Index(h.Applied.Load()) + 1
	}
	return request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, max(resume, s.next+1))
}
