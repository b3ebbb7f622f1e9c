package durable

import (
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// A grain holds the waiting calls and letters for one grain name. They are kept here instead of in
// the actor's mailbox, so that they survive when an activation stops. The leader's lock guards a
// grain, and is held in all methods of this file.
type grain struct {
	store.Name
	// stateKey never changes, like the name.
	stateKey store.StateKey
	calls    []*call
	// letters are the queue keys of the grain's due letters. Only the first one can be running.
	letters []store.LetterKey
	// activation is nil if the next call or letter has to start a new one.
	activation *activation
	admission  admission
	// awaitedStart is the priority with which the grain waits for memory to start, or zero.
	// mayStart is true while endWait starts the grain.
	awaitedStart priority
	mayStart     bool
	// aloneUntil is set while the grain runs a suspect letter alone in its process. The timer ends
	// that isolation.
	aloneUntil *time.Timer
	// prefersLetter makes the grain alternate between calls and letters.
	prefersLetter bool
	// pause is set while the letters wait for the next attempt to start the grain.
	pause *time.Timer
	// callTime estimates the duration of a call's turn.
	callTime estimate
	// isOverloaded is true if a call has waited too long, and calls has not been empty since.
	isOverloaded bool
	// mayHaveMarkedCall is false if calls contains no call for which a handover waits (see
	// call.isMarked). Outside a handover, this saves each turn a search.
	mayHaveMarkedCall bool
	// Until marksCallsUntil, the grain marks all its calls, because it has blocked a handover (see
	// recordDelay).
	marksCallsUntil time.Time
}

// grain returns the grain with a name, and creates it if needed. The caller must schedule it.
func (pl *partitionLeader) grain(n store.Name) *grain {
	g := pl.grains[n]
	if g == nil {
		g = &grain{Name: n, stateKey: n.StateKey()}
		pl.grains[n] = g
	}
	return g
}

// schedule starts or signals a grain's activation if there is work that may run. It forgets a grain
// that has neither work nor an activation.
func (pl *partitionLeader) schedule(g *grain) {
	a := g.activation
	if a == nil {
		pl.dropVoidWork(g)
	}
	switch hasWork := pl.nextCall(g) >= 0 || pl.mayTakeLetter(g); {
	case pl.running.Err() != nil:
	case a == nil && hasWork && pl.mustWaitToStart(g):
	case a == nil && hasWork:
		start := pl.beginTurn(g)
		start.isStart, start.isPending = true, true
		if pl.mayTakeLetter(g) {
			start.watched = pl.watchFor(pl.firstLetter(g))
		}
		g.activation = newActivation(pl, g, start)
		pl.chargeStart(g.activation)
		go g.activation.spawn()
	case a == nil && len(g.calls)+len(g.letters) == 0 && pl.grains[g.Name] == g:
		delete(pl.grains, g.Name)
	case hasWork && a.hasStarted && !a.isSignaled:
		a.isSignaled = true
		a.mailbox.PostUserMessage(workSignal{})
	}
}

// dropVoidWork rejects expired calls, and releases the grain's admission if its letters are gone.
// Starting the grain for such work could revive a deleted grain, because a start may set a
// reminder.
func (pl *partitionLeader) dropVoidWork(g *grain) {
	g.calls = slices.DeleteFunc(g.calls, pl.refusesLate)
	if pl.mayTakeLetter(g) && !pl.hasLetter(g) {
		pl.release(g)
	}
}

// nextCall returns the index of the first call that may run, or -1.
func (pl *partitionLeader) nextCall(g *grain) int {
	return slices.IndexFunc(g.calls, pl.allows)
}

func (pl *partitionLeader) mayTakeLetter(g *grain) bool {
	return g.admission >= admitted && pl.handover == nil
}

// beginTurn registers and returns a new turn, which has no call or letter yet.
func (pl *partitionLeader) beginTurn(g *grain) *turn {
	pl.markBusy(g.activation)
	pl.lastTurn++
	t := &turn{number: pl.lastTurn, grain: g, began: time.Now()}
	t.marksCalls = pl.handover != nil || g.delaysMarkedCalls(t.began)
	pl.turns[t.number] = t
	return t
}

// beginWork returns the turn for the next call or letter of a grain, or nil.
func (pl *partitionLeader) beginWork(g *grain) *turn {
	if g.prefersLetter = !g.prefersLetter; g.prefersLetter {
		if t := pl.beginLetter(g); t != nil {
			return t
		}
	}
	for k := pl.nextCall(g); k >= 0; k = pl.nextCall(g) {
		c := g.calls[k]
		g.removeCall(k)
		if !pl.refusesLate(c) && !pl.sheds(g, c) {
			t := pl.beginTurn(g)
			t.call, t.letter = c, c.Letter
			t.marksCalls = t.marksCalls || c.isMarked()
			return t
		}
	}
	return pl.beginLetter(g)
}

// removeCall removes a waiting call. Its cost is proportional to position, which is usually zero.
func (g *grain) removeCall(position int) {
	copy(g.calls[1:], g.calls[:position])
	g.calls[0] = nil
	if len(g.calls) == 1 { // the next call reuses the capacity
		g.calls = g.calls[:0]
	} else {
		g.calls = g.calls[1:]
	}
}

func (pl *partitionLeader) beginLetter(g *grain) *turn {
	if !pl.mayTakeLetter(g) {
		return nil
	}
	key, letter := pl.firstLetter(g)
	if letter == nil {
		pl.release(g)
		return nil
	}
	t := pl.beginTurn(g)
	t.take(key, letter)
	t.watched = pl.watchFor(key, letter)
	return t
}

// commitTurn writes all effects of a turn into one batch.
func (pl *partitionLeader) commitTurn(t *turn) {
	pl.pending.BeginWrites()
	switch {
	case t.call != nil:
		pl.finishCall(t.call, &wire.Outcome{Response: t.response}, len(t.writes) > 0)
		pl.measureCall(t)
		pl.recordCall(t)
	case t.key != "": // dequeue first, because the turn may set this reminder again
		pl.pending.Dequeue(t.key)
		pl.repeat(t)
		pl.finishLetter(t.grain)
	}
	for _, write := range t.writes {
		write()
	}
	if t.hasDeleted {
		pl.beginDeletion(t)
	}
	if t.key != "" {
		pl.release(t.grain)
	}
}

// discardTurn ends a turn without its effects.
func (pl *partitionLeader) discardTurn(t *turn, cause string) {
	pl.pending.BeginWrites()
	switch {
	case t.call != nil:
		pl.finishCall(t.call, &wire.Outcome{Failure: cause}, false)
	case t.key != "":
		pl.retryLater(t.key, cause)
		pl.finishLetter(t.grain)
		pl.release(t.grain)
	}
}
