// Package chain finds the calls of grains that a handover must not hold back.
//
// A handover holds new calls, and waits for the running turns. One of these turns may call a second
// grain, which calls a third grain back in the first partition. If that last call were held, all
// three would wait until a timeout.
//
// The calls of an awaited turn therefore carry a mark, and a leader does not hold marked calls
// while it waits for turns. A turn is awaited if its leader is preparing a handover, or if a marked
// call waits for it. The mark thus follows a call chain of any length, through durable and ordinary
// grains in any process. All other chains are held, so the turns eventually end.
//
// Cluster.Request receives no actor context unless the application passes one, so only the stack
// shows which kind of turn is making a call. Goroutines that a turn starts inherit the mark, for
// example the mailbox goroutine of an idle child. Goroutines of a pool do not. Outside a handover,
// a call inspects its stack only when it is retried, usually after a second.
//
// An ordinary grain's turn is not marked if it began before the handover. Its calls are held until
// that attempt of the handover ends (handover.go in package durable).
package chain

import (
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// framesMax limits the number of stack frames that a call searches for its turn.
const framesMax = 256

// A Tracker passes the mark from the turns of a process to their calls. It is safe for concurrent
// use.
type Tracker struct {
	// awaitedTurns counts the running turns that were awaited at their beginning.
	awaitedTurns atomic.Int64
	// goroutines is the set of the goroutineIDs of these turns.
	goroutines sync.Map
	// Handovers counts the partitions in this process that are preparing a handover. InFirstStep
	// counts those that still wait for turns that began before their handover.
	Handovers, InFirstStep atomic.Int64
}

// These are the names of the functions that run turns. A call searches its stack for them.
var (
	anyTurn     = nameOf((*Tracker).RunTurn)
	awaitedTurn = nameOf((*Tracker).runAwaitedTurn)
	durableTurn = nameOf((*Tracker).RunDurableTurn)
)

func nameOf[F any](function F) string {
	return runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()
}

// RunDurableTurn is RunTurn for a durable grain.
func (t *Tracker) RunDurableTurn(isAwaited bool, turn func()) { t.RunTurn(isAwaited, turn) }

// RunTurn runs the code of a grain for one message.
func (t *Tracker) RunTurn(isAwaited bool, turn func()) {
	if isAwaited {
		t.runAwaitedTurn(turn)
	} else {
		turn()
	}
}

// runAwaitedTurn is a separate function, so that the stack shows whether a turn is awaited.
func (t *Tracker) runAwaitedTurn(turn func()) {
	t.awaitedTurns.Add(1)
	defer t.awaitedTurns.Add(-1)
	if id := ownGoroutine(); id != "" {
		t.goroutines.Store(id, nil)
		defer t.goroutines.Delete(id)
	}
	turn()
}

// IsAwaited reports whether a call of this goroutine carries the mark.
func (t *Tracker) IsAwaited() bool { return t.OriginOfCall() == wire.Call_TURN }

// OriginOfCall returns the origin for a call from this goroutine, which tells the receiver whether
// a handover may be waiting for the call.
func (t *Tracker) OriginOfCall() wire.Call_Origin {
	isHandingOver := t.Handovers.Load() > 0
	if !isHandingOver && t.awaitedTurns.Load() == 0 {
		return wire.Call_ORIGIN_UNSPECIFIED
	}
	switch origin := TurnOnStack(); {
	case origin == wire.Call_OTHER_TURN && t.InFirstStep.Load() > 0 && isDurableTurn():
		return wire.Call_TURN // a handover may await this turn, which began before it
	case origin != wire.Call_ORIGIN_UNSPECIFIED:
		return origin
	case t.hasAwaitedParent():
		return wire.Call_TURN
	case isHandingOver:
		return wire.Call_YIELDING_PROCESS
	}
	return wire.Call_ORIGIN_UNSPECIFIED
}

// hasAwaitedParent reports whether the goroutine of an awaited turn has started this goroutine.
func (t *Tracker) hasAwaitedParent() bool {
	if t.awaitedTurns.Load() == 0 {
		return false
	}
	_, isAwaited := t.goroutines.Load(parentGoroutine())
	return isAwaited
}

// TurnOnStack returns TURN in an awaited turn, OTHER_TURN in any other turn, and otherwise zero.
func TurnOnStack() wire.Call_Origin {
	switch innermostCaller(awaitedTurn, anyTurn) {
	case awaitedTurn:
		return wire.Call_TURN
	case anyTurn:
		return wire.Call_OTHER_TURN
	}
	return wire.Call_ORIGIN_UNSPECIFIED
}

// isDurableTurn reports whether this goroutine runs the turn of a durable grain.
func isDurableTurn() bool { return innermostCaller(durableTurn) != "" }

// innermostCaller returns the innermost of the named functions that is on the stack, or "".
func innermostCaller(functions ...string) string {
	var callers [framesMax]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		frame, hasMore := frames.Next()
		if slices.Contains(functions, frame.Function) {
			return frame.Function
		}
		if !hasMore {
			return ""
		}
	}
}
