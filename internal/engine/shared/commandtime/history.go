package commandtime

import (
	"context"
	"sync"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
)

// History has the moments of a member. A member that starts gets old and new entries from its
// leader, and only their times distinguish them. Its own wall clock may be wrong. So it learns the
// time of commands from the leader, and counts back on its monotonic clock.
type History struct {
	*core.Member
	time    *Clock
	catchUp *catchup.Tracker
	// timed is closed at the first contact with a leader. timedAt is the monotonic clock then, and
	// firstOffset the time of commands minus that clock.
	timed                chan struct{}
	timedAt, firstOffset int64
	// atStart is the end of the log at the member's start.
	atStart hooks.Position

	mu sync.Mutex
	// Guarded by mu. Only the raft actor writes them.

	end     hooks.Position
	isTimed bool
}

// NewHistory returns the history of a member whose storage has just been opened.
func NewHistory(m *core.Member, clock *Clock, catchUp *catchup.Tracker) *History {
	h := &History{Member: m, time: clock, catchUp: catchUp, timed: make(chan struct{})}
	h.atStart = h.logEnd()
	return h
}

// IsTimed reports whether the member has learned the time of commands from a leader.
func (h *History) IsTimed() bool { return h.isTimed }

func (h *History) logEnd() hooks.Position {
	log := h.Storage.Log()
	term, _ := log.Term(log.LastIndex()) // zero for an empty log
	return hooks.Position{Index: log.LastIndex(), Term: term, Time: log.Time()}
}

// Update publishes the end of the log, and the first time of a leader. That waits for a read index,
// because earlier heartbeats may have waited for the connection.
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

// A moment implements [hooks.Moment].
type moment struct {
	history           *History
	end               hooks.Position
	monotonic, offset int64
	// hasOffset is false before the first contact with a leader.
	hasOffset bool
}

// IsAfter implements [hooks.Moment].
func (m *moment) IsAfter(ctx context.Context, p hooks.Position) (bool, error) {
	// A leader may have replaced the end of the log. Then its entries have a later term or time.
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
	// The monotonic clocks of two machines drift apart, so the result errs on the early side.
	drift := (m.history.timedAt - m.monotonic) / slewDivisor
	return p.Time < m.monotonic+m.history.firstOffset-drift, nil
}
