// Package chain finds the calls of grains that a handover must not hold back.
//
// A handover holds new calls, and waits for the running turns. Such a turn may call a second grain,
// which calls a third one in the first partition. If that call were held, all three would wait
// until a timeout.
//
// So the calls of an awaited turn carry a mark, and no leader holds a marked call. A turn is
// awaited if its leader prepares a handover, or if a marked call waits for it. The mark thus
// follows a chain of any length, through durable and ordinary grains in any process. Other chains
// are held, so the turns do come to an end.
//
// Cluster.Request takes no context of an actor unless the program passes one. Only the stack shows
// which kind of turn makes a call. The mark also passes to the goroutines that a turn starts, such
// as that of an idle child's mailbox, but not to a pool. Outside a handover, no call reads its
// stack until it has waited for a second.
//
// The turn of an ordinary grain has no mark if it began before the handover. Its calls are held
// until the handover finds them overdue, which takes longer after a slow turn in their partition.
package chain

import (
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// framesMax limits the depth at which a call finds its turn on the stack.
const framesMax = 256

// A Tracker passes the mark from the turns of a process to their calls. It is safe for concurrent
// use.
type Tracker struct {
	// awaitedTurns counts the running turns that were awaited at their beginning.
	awaitedTurns atomic.Int64
	// goroutines has the goroutineID of each of these turns as a key.
	goroutines sync.Map
	// Handovers counts the partitions of the process that prepare a handover. InFirstStep counts
	// those that still wait for the turns from before their handover.
	Handovers, InFirstStep atomic.Int64
}

// These are the names by which a call finds its turn on the stack.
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

// OriginOfCall describes the calling goroutine, as far as a handover is known to depend on it.
func (t *Tracker) OriginOfCall() wire.Call_Origin {
	isHandingOver := t.Handovers.Load() > 0
	if !isHandingOver && t.awaitedTurns.Load() == 0 {
		return wire.Call_ORIGIN_UNSPECIFIED
	}
	switch origin := TurnOnStack(); {
	case origin == wire.Call_OTHER_TURN && t.InFirstStep.Load() > 0 && isDurableTurn():
		return wire.Call_TURN // it may have begun before the handover that waits for it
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
