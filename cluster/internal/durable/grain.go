package durable

import (
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// A grain has the work for one name. The work is here instead of in the actor's mailbox, so that it
// outlasts an activation that stops. The leader's lock guards it, and is held in all methods of
// this file.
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
func (pl *partitionLeader) grain(n store.Name) *grain {
	g := pl.grains[n]
	if g == nil {
		g = &grain{Name: n, stateKey: n.StateKey()}
		pl.grains[n] = g
	}
	return g
}

// schedule has a grain go on with its work, if it has any.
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

// dropVoidWork removes the calls that are late, and the admission for letters that are gone. A
// start for such work would bring a deleted grain back, because it may set a reminder.
func (pl *partitionLeader) dropVoidWork(g *grain) {
	g.calls = slices.DeleteFunc(g.calls, pl.refusesLate)
	if pl.mayTakeLetter(g) && !pl.hasLetter(g) {
		pl.release(g)
	}
}

// nextCall returns the position of the first call that may have its turn, or -1.
func (pl *partitionLeader) nextCall(g *grain) int {
	return slices.IndexFunc(g.calls, pl.handover.allows)
}

func (pl *partitionLeader) mayTakeLetter(g *grain) bool {
	return g.admission >= admitted && pl.handover == nil
}

// beginTurn returns a turn without a call or a letter.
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

// removeCall takes a time in proportion to the position, which is usually zero.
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
		pl.extendFollowUps(t.grain)
	case t.key != "": // first, because the turn may set this reminder again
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
