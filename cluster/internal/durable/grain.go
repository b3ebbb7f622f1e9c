package durable

import (
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// A grain has the work for one name. The work is here instead of in the actor's mailbox, so that it
// outlasts an activation that stops. The host's lock guards it, and is held in all methods of this
// file.
type grain struct {
	store.Name
	// stateKey never changes, like the name.
	stateKey store.StateKey
	calls    []*call
	// letters are keys of the queue. The first may have its turn.
	letters []store.LetterKey
	// activation is nil if the next work has to start one.
	activation *activation
	admission  admission
	// awaitedStart is zero unless the grain waits for memory. mayStart is set as that wait ends.
	awaitedStart priority
	mayStart     bool
	// aloneUntil is nil unless the grain is the only one in its process that is admitted.
	aloneUntil *time.Timer
	// prefersLetter makes calls and letters take turns.
	prefersLetter bool
	// pause is nil unless the letters wait for another attempt to start the grain.
	pause *time.Timer
	// callTime is the duration of a call's turn.
	callTime estimate
	// isOverloaded: a call has waited too long, and calls have been waiting ever since.
	isOverloaded bool
	// mayHaveMarkedCall saves each turn the search in calls, except during a handover.
	mayHaveMarkedCall bool
	// marksCallsUntil is zero unless the grain has blocked a handover (package chain).
	marksCallsUntil time.Time
}

// grain returns the grain with a name. The caller gives it work, and schedules it.
func (h *host) grain(n store.Name) *grain {
	g := h.grains[n]
	if g == nil {
		g = &grain{Name: n, stateKey: n.StateKey()}
		h.grains[n] = g
	}
	return g
}

// schedule has a grain go on with its work, if it has any.
func (h *host) schedule(g *grain) {
	a := g.activation
	if a == nil {
		h.dropVoidWork(g)
	}
	switch hasWork := h.nextCall(g) >= 0 || h.mayTakeLetter(g); {
	case h.running.Err() != nil:
	case a == nil && hasWork && h.mustWaitToStart(g):
	case a == nil && hasWork:
		start := h.beginTurn(g)
		start.isStart, start.isPending = true, true
		if h.mayTakeLetter(g) {
			start.watched = h.watchFor(h.firstLetter(g))
		}
		g.activation = newActivation(h, g, start)
		h.chargeStart(g.activation)
		go g.activation.spawn()
	case a == nil && len(g.calls)+len(g.letters) == 0 && h.grains[g.Name] == g:
		delete(h.grains, g.Name)
	case hasWork && a.hasStarted && !a.isSignaled:
		a.isSignaled = true
		a.mailbox.PostUserMessage(workSignal{})
	}
}

// dropVoidWork removes the calls that are late, and the admission for letters that are gone. A
// start for such work would bring a deleted grain back, because it may set a reminder.
func (h *host) dropVoidWork(g *grain) {
	g.calls = slices.DeleteFunc(g.calls, h.refusesLate)
	if h.mayTakeLetter(g) && !h.hasLetter(g) {
		h.release(g)
	}
}

// nextCall returns the position of the first call that may have its turn, or -1.
func (h *host) nextCall(g *grain) int { return slices.IndexFunc(g.calls, h.yielding.allows) }

func (h *host) mayTakeLetter(g *grain) bool { return g.admission >= admitted && h.yielding == nil }

// beginTurn returns a turn without a call or a letter.
func (h *host) beginTurn(g *grain) *turn {
	h.markBusy(g.activation)
	h.lastTurn++
	t := &turn{number: h.lastTurn, grain: g, began: time.Now()}
	t.marksCalls = h.yielding != nil || g.delaysMarkedCalls(t.began)
	h.turns[t.number] = t
	return t
}

// beginWork returns the turn for the next call or letter of a grain, or nil.
func (h *host) beginWork(g *grain) *turn {
	if g.prefersLetter = !g.prefersLetter; g.prefersLetter {
		if t := h.beginLetter(g); t != nil {
			return t
		}
	}
	for k := h.nextCall(g); k >= 0; k = h.nextCall(g) {
		c := g.calls[k]
		g.removeCall(k)
		if !h.refusesLate(c) && !h.sheds(g, c) {
			t := h.beginTurn(g)
			t.call, t.letter = c, c.Letter
			t.marksCalls = t.marksCalls || c.isMarked()
			return t
		}
	}
	return h.beginLetter(g)
}

// removeCall takes a time in proportion to the position, which is usually zero.
func (g *grain) removeCall(position int) {
	copy(g.calls[1:], g.calls[:position])
	g.calls[0] = nil
	if len(g.calls) == 1 { // the next call uses the room again
		g.calls = g.calls[:0]
	} else {
		g.calls = g.calls[1:]
	}
}

func (h *host) beginLetter(g *grain) *turn {
	if !h.mayTakeLetter(g) {
		return nil
	}
	key, letter := h.firstLetter(g)
	if letter == nil {
		h.release(g)
		return nil
	}
	t := h.beginTurn(g)
	t.take(key, letter)
	t.watched = h.watchFor(key, letter)
	return t
}

// commitTurn writes all effects of a turn into one batch.
func (h *host) commitTurn(t *turn) {
	h.pending.BeginWrites()
	switch {
	case t.call != nil:
		h.finishCall(t.call, &wire.Outcome{Response: t.response}, len(t.writes) > 0)
		h.measureCall(t)
		h.extendFollowUps(t.grain)
	case t.key != "": // first, because the turn may set this reminder again
		h.pending.Dequeue(t.key)
		h.repeat(t)
		h.finishLetter(t.grain)
	}
	for _, write := range t.writes {
		write()
	}
	if t.hasDeleted {
		h.beginDeletion(t)
	}
	if t.key != "" {
		h.release(t.grain)
	}
}

// discardTurn ends a turn without its effects.
func (h *host) discardTurn(t *turn, cause string) {
	h.pending.BeginWrites()
	switch {
	case t.call != nil:
		h.finishCall(t.call, &wire.Outcome{Failure: cause}, false)
	case t.key != "":
		h.retryLater(t.key, cause)
		h.finishLetter(t.grain)
		h.release(t.grain)
	}
}
