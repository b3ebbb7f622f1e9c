package durable

import "time"

// If slow calls keep coming, a handover (handover.go) never finds its partition idle. It must then
// hold calls longer, or give up turns, which the next leader runs again. So a handover that is
// overdue uses what it has seen of the calls so far, to hold those that cost the least:
//
//   - It leaves a call to the next leader while its caller has the time to wait, or if all calls of
//     its kind have been slow.
//   - It extends step 2 to the longest turn that a caller with the default timeout can wait for.
//   - Neither delays a grain whose calls have been quick, unless such a grain has turned slow.

// A callHistory describes the calls that have run during a handover.
type callHistory struct {
	// isAlwaysSlow is true for each kind whose calls have all been slow.
	isAlwaysSlow map[string]bool
	// quick contains the grains with a quick call. It is nil once one of them has had a slow turn.
	quick map[*grain]bool
	// longestBearable is the longest turn that has left its caller a tenth of the default timeout.
	longestBearable time.Duration
}

func newCallHistory() callHistory {
	return callHistory{isAlwaysSlow: map[string]bool{}, quick: map[*grain]bool{}}
}

// recordDuration adds the turn of a call, which has just ended, to the history.
func (pl *partitionLeader) recordDuration(t *turn) {
	h, took := &pl.handover.history, time.Since(t.began)
	isSlow := took >= pl.service.holdTime()
	if isSlow {
		h.recordSlow(t.grain)
	} else if h.quick != nil {
		h.quick[t.grain] = true
	}
	if took <= 9*pl.service.holdTime()/5 {
		h.longestBearable = max(h.longestBearable, took)
	}
	if wasSlow, isKnown := h.isAlwaysSlow[t.grain.Kind]; !t.call.isMarked() && (wasSlow || !isKnown) {
		h.isAlwaysSlow[t.grain.Kind] = isSlow
	}
}

func (h *callHistory) recordSlow(g *grain) {
	if h.quick[g] {
		h.quick = nil
	}
}

// isOverdue reports whether the handover has only as much time left as a new turn may need.
func (pl *partitionLeader) isOverdue() bool {
	return time.Since(pl.handover.since) > 5*pl.service.Patience/4
}

// defers reports whether the handover leaves a call to the next leader.
func (pl *partitionLeader) defers(c *call) bool {
	return pl.isOverdue() && !pl.isOfQuickGrain(c) &&
		(pl.timeLeft(c) > 2*holdMax || pl.handover.history.isAlwaysSlow[receiverOf(c.Letter).Kind])
}

func (pl *partitionLeader) isOfQuickGrain(c *call) bool {
	return pl.handover.history.quick[pl.grains[receiverOf(c.Letter)]]
}

// holdTime returns the longest duration of the next step 2.
func (pl *partitionLeader) holdTime() time.Duration {
	if !pl.isOverdue() {
		return pl.service.holdTime()
	}
	return max(pl.service.holdTime(), pl.handover.history.longestBearable+firstRelease)
}
