package durable

import (
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// isMarked reports whether the call comes from a turn for which a handover may be waiting.
// Handovers do not hold such a call back (see package chain).
func (c *call) isMarked() bool { return c.origin == wire.Call_TURN }

// delaysMarkedCalls reports whether marked calls wait for the next turn of a grain, or soon will.
// The caller holds the leader's lock.
func (g *grain) delaysMarkedCalls(now time.Time) bool {
	g.mayHaveMarkedCall = g.mayHaveMarkedCall && slices.ContainsFunc(g.calls, (*call).isMarked)
	return g.mayHaveMarkedCall || now.Before(g.marksCallsUntil)
}

// recordDelay is called at the end of a turn, with mu held. If a long turn has delayed a marked
// call, the turn was probably waiting for a call that a handover holds. A grain that is part of
// many call chains would block the handover like this repeatedly, so the grain marks all of its
// calls for a while.
func (pl *partitionLeader) recordDelay(t *turn) {
	if !t.marksCalls && t.grain.mayHaveMarkedCall && time.Since(t.began) >= resendPauseMin {
		t.grain.marksCallsUntil = time.Now().Add(pl.service.Patience / 2)
	}
}
