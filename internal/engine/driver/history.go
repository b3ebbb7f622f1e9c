package driver

import (
	"context"
	"sync"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/subscribe"
)

// history has the moments of a member. A member that starts gets old and new entries from its
// leader, and only their times distinguish them. Its own wall clock may be wrong. So it learns the
// time of commands from the leader, and counts back on its monotonic clock.
type history struct {
	*core.Member
	time    *commandTime
	catchUp *catchUp
	// timed is closed at the first contact with a leader. timedAt is the monotonic clock then, and
	// firstOffset the time of commands minus that clock.
	timed                chan struct{}
	timedAt, firstOffset int64
	// atStart is the end of the log at the member's start.
	atStart hooks.Position
	// isHubCurrent: the hub needs no further report of the catch-up.
	isHubCurrent bool

	mu sync.Mutex
	// Guarded by mu. Only the raft actor writes them.

	end     hooks.Position
	isTimed bool
}

func (h *history) start() { h.atStart = h.logEnd() }

func (h *history) logEnd() hooks.Position {
	log := h.Storage.Log()
	term, _ := log.Term(log.LastIndex()) // zero for an empty log
	return hooks.Position{Index: log.LastIndex(), Term: term, Time: log.Time()}
}

// update publishes the end of the log, and the first time of a leader. That waits for a read index,
// because earlier heartbeats may have waited for the connection.
func (h *history) update() {
	end := h.logEnd()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end = end
	if !h.isTimed && h.time.isKnown && h.catchUp.target.Load() != 0 {
		h.isTimed, h.firstOffset = true, h.time.offset.Load()
		_, h.timedAt = h.time.clocks()
		close(h.timed)
	}
}

// A machineHistory is the [hooks.History] of a machine.
type machineHistory struct {
	*history
	hub    *subscribe.Hub
	status *publishedStatus
}

// ShareResults implements [hooks.History].
func (h machineHistory) ShareResults(results hooks.Results) { h.hub.SetResults(results) }

// GroupID implements [hooks.History].
func (h machineHistory) GroupID() uint64 { return h.hub.GroupID() }

// HasBegunEmpty implements [hooks.History].
func (h machineHistory) HasBegunEmpty() bool {
	h.status.mu.Lock()
	defer h.status.mu.Unlock()
	return h.status.hasBegunEmpty
}

// Start implements [hooks.History].
func (h *history) Start() hooks.Moment { return &moment{history: h, end: h.atStart} }

// Now implements [hooks.History].
func (h *history) Now() hooks.Moment {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := &moment{history: h, end: h.end, hasOffset: h.isTimed, offset: h.time.offset.Load()}
	_, m.monotonic = h.time.clocks()
	return m
}

// A moment implements [hooks.Moment].
type moment struct {
	history           *history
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
