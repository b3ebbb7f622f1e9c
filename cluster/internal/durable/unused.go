package durable

import (
	"sync/atomic"
	"time"
)

// Any call starts a grain, even one that only finds out that the grain does not exist. So the
// number of grains without a stored state has no bound. Such a grain is vacant, and stops when it
// has been idle for some minutes, unless it waits for something that its stop would end.
//
// A timer, a future or a watch of Proto.Actor leaves no trace in the actor's context. The idle time
// is therefore long enough for their usual durations. A grain that needs more sets a receive
// timeout, and then decides by itself when it stops.

// A vacant grain stops after vacantScansMax whole pauses between two scans without a turn.
const vacancyScanPause, vacantScansMax = time.Minute, 5

// A vacancy records for how long an activation without a stored state has been idle.
type vacancy struct {
	// The leader's lock guards isVacant and scans, which counts the scans since the last turn.
	isVacant bool
	scans    int
	// subscriptions counts the grain's subscriptions to replicated values.
	subscriptions atomic.Int32
}

// A vacancySignal tells an activation to call stopIfUnused.
type vacancySignal struct{}

// onTurn records a committed turn.
func (v *vacancy) onTurn(storedBytes int) { v.isVacant, v.scans = storedBytes == 0, 0 }

// ExpectEvents implements [reenter.Mover].
func (a *activation) ExpectEvents() (done func()) {
	a.vacancy.subscriptions.Add(1)
	return func() { a.vacancy.subscriptions.Add(-1) }
}

// freeUnused frees the expired calls and the idle vacant grains of all leaders in this process.
func (s *Service) freeUnused() {
	for k := range s.slots {
		if pl := s.leaderOf(k); pl != nil {
			pl.freeUnused()
		}
	}
}

func (pl *partitionLeader) freeUnused() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	pl.dropExpiredCalls()
	if time.Since(pl.scannedAt) < vacancyScanPause {
		return
	}
	pl.scannedAt = time.Now()
	for _, g := range pl.grains {
		if a := g.activation; a != nil && a.vacancy.isVacant {
			// Signal only once, because a grain that hangs would collect the signals.
			if a.vacancy.scans++; a.vacancy.scans == vacantScansMax+1 {
				a.mailbox.PostSystemMessage(vacancySignal{})
			}
		}
	}
}

// stopIfUnused stops a vacant grain that is still idle, unless it waits for something.
func (a *activation) stopIfUnused() {
	if a.isStopping {
		return
	}
	pl, g := a.leader, a.grain
	pl.mu.Lock()
	isIdle := a.vacancy.scans > vacantScansMax && len(g.calls)+len(g.letters) == 0
	a.vacancy.scans = 0
	for t := range pl.callbacks {
		isIdle = isIdle && t.grain != g
	}
	pl.mu.Unlock()
	hasMessages := a.mailbox.UserMessageCount() > 0 || !a.own.isEmpty()
	isWaiting := a.vacancy.subscriptions.Load() > 0 || len(a.ctx.Children()) > 0 ||
		a.ctx.ReceiveTimeout() > 0
	if isIdle && !hasMessages && !isWaiting {
		a.stop()
	}
}
