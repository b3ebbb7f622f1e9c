package commandtime

import (
	"context"
	"sync"

	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/hooks"
)

// A History decides whether an entry was proposed before a local event, such as the member's start
// or a subscription. A starting member receives old and new entries from its leader, and only their
// timestamps distinguish them. The member's wall clock may be wrong, so History learns the command
// time from the leader, and counts back to the event on the monotonic clock.
type History struct {
	*core.Member
	time    *Clock
	catchUp *catchup.Tracker
	// timed is closed when the member first learns the command time from a leader.
	timed chan struct{}
	// timedAt is the monotonic time at which timed was closed.
	timedAt int64
	// firstOffset is the command time minus the monotonic time, as of timedAt.
	firstOffset int64
	// atStart is the end of the log at the member's start.
	atStart hooks.Position

	mu sync.Mutex
	// mu guards the fields below. Only the raft actor writes them, so it may read them without mu.

	end     hooks.Position
	isTimed bool
}

// NewHistory returns the history of a member whose storage has just been opened.
func NewHistory(m *core.Member, clock *Clock, catchUp *catchup.Tracker) *History {
	h := &History{Member: m, time: clock, catchUp: catchUp, timed: make(chan struct{})}
	h.atStart = h.logEnd()
	return h
}

// IsTimed reports whether the member has learned the command time from a leader.
func (h *History) IsTimed() bool { return h.isTimed }

func (h *History) logEnd() hooks.Position {
	log := h.Storage.Log()
	term, _ := log.Term(log.LastIndex()) // zero for an empty log
	return hooks.Position{Index: log.LastIndex(), Term: term, Time: log.Time()}
}

// Update makes the end of the log visible to other goroutines, and records the first reliable
// command time. A heartbeat may carry a stale time, if it was queued while the connection was down.
// Update therefore trusts the time only once the leader has answered a read index request.
func (h *History) Update() {
	end := h.logEnd()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end = end
	if !h.isTimed && h.time.isKnown && h.catchUp.Target() != 0 {
		h.isTimed, h.firstOffset = true, h.time.offset.Load()
		_, h.timedAt = h.time.clocks()
		close(h.timed)
	}
}

// Start implements [hooks.History].
func (h *History) Start() hooks.Moment { return &moment{history: h, end: h.atStart} }

// Now implements [hooks.History].
func (h *History) Now() hooks.Moment {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := &moment{history: h, end: h.end, hasOffset: h.isTimed, offset: h.time.offset.Load()}
	_, m.monotonic = h.time.clocks()
	return m
}

// A moment records the end of the log and the clocks at a local event. It implements
// [hooks.Moment].
type moment struct {
	history           *History
	end               hooks.Position
	monotonic, offset int64
	// hasOffset is false if the member had not learned the command time yet, so offset is invalid.
	hasOffset bool
}

// IsAfter reports whether the entry at p was proposed before the moment. It implements
// [hooks.Moment].
func (m *moment) IsAfter(ctx context.Context, p hooks.Position) (bool, error) {
	// If the log already contained the entry at the moment, the entry is older than the moment.
	// Compare the term and the time as well as the index: a leader may since have replaced the
	// log's tail, so a newer entry can have an old index.
	if p.Index <= m.end.Index && p.Term <= m.end.Term && p.Time <= m.end.Time {
		return true, nil
	}
	if m.hasOffset {
		return p.Time < m.monotonic+m.offset, nil
	}
	select {
	case <-m.history.timed:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	// The member learned the command time only after the moment, so it counts back on its own
	// clock. That clock may have drifted from the leader's clock meanwhile. Assume the earliest
	// time for the moment, so that a borderline entry counts as proposed after the moment.
	drift := (m.history.timedAt - m.monotonic) / slewDivisor
	return p.Time < m.monotonic+m.history.firstOffset-drift, nil
}
