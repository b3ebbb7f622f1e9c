package durable

import (
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A handover (yield.go) holds new calls, and waits for the running turns. Such a turn may call a
// second grain, which calls a third one in the first partition. If that call were held, all three
// would wait until a timeout.
//
// So the calls of an awaited turn carry a mark, and no host holds a marked call. A turn is awaited
// if its host prepares a handover, or if a marked call waits for it. The mark thus follows a chain
// of any length, through durable and ordinary grains in any process. Other chains are held, so the
// turns do come to an end.
//
// Cluster.Request takes no context of an actor unless the program passes one. Only the stack shows
// which kind of turn makes a call. The mark also passes to the goroutines that a turn starts, such
// as that of an idle child's mailbox, but not to a pool. Outside a handover, no call reads its
// stack until it has waited for a second.
//
// The turn of an ordinary grain has no mark if it began before the handover. Its calls are held
// until releaseCalls finds them overdue, which takes longer after a slow turn in their partition.

// framesMax limits the depth at which a call finds its turn on the stack.
const framesMax = 256

// Chains passes the mark from the turns of a process to their calls. It is safe for concurrent use.
type Chains struct {
	// awaitedTurns counts the running turns that were awaited at their beginning.
	awaitedTurns atomic.Int64
	// goroutines has the goroutineID of each of these turns as a key.
	goroutines sync.Map
	// yieldingHosts counts the hosts that prepare a handover, and hostsInFirstStep those of them
	// that still wait for earlier turns.
	yieldingHosts, hostsInFirstStep atomic.Int64
}

// RunTurn runs the code of a durable or an ordinary grain. turnOnStack looks for its name.
func (c *Chains) RunTurn(isAwaited bool, turn func()) {
	if isAwaited {
		c.runAwaitedTurn(turn)
	} else {
		turn()
	}
}

// runAwaitedTurn is a function of its own, because turnOnStack looks for its name, too.
func (c *Chains) runAwaitedTurn(turn func()) {
	c.awaitedTurns.Add(1)
	defer c.awaitedTurns.Add(-1)
	if id := ownGoroutine(); id != "" {
		c.goroutines.Store(id, nil)
		defer c.goroutines.Delete(id)
	}
	turn()
}

// IsAwaited reports whether a call of this goroutine carries the mark.
func (c *Chains) IsAwaited() bool { return c.originOfCall() == wire.Call_TURN }

// originOfCall describes the calling goroutine, as far as a handover is known to depend on it.
func (c *Chains) originOfCall() wire.Call_Origin {
	isYielding := c.yieldingHosts.Load() > 0
	if !isYielding && c.awaitedTurns.Load() == 0 {
		return wire.Call_ORIGIN_UNSPECIFIED
	}
	switch origin := turnOnStack(); {
	case origin == wire.Call_OTHER_TURN && c.hostsInFirstStep.Load() > 0 && isDurableTurn():
		return wire.Call_TURN // it may have begun before the handover that waits for it
	case origin != wire.Call_ORIGIN_UNSPECIFIED:
		return origin
	case c.hasAwaitedParent():
		return wire.Call_TURN
	case isYielding:
		return wire.Call_YIELDING_PROCESS
	}
	return wire.Call_ORIGIN_UNSPECIFIED
}

// hasAwaitedParent reports whether the goroutine of an awaited turn has started this goroutine.
func (c *Chains) hasAwaitedParent() bool {
	if c.awaitedTurns.Load() == 0 {
		return false
	}
	_, isAwaited := c.goroutines.Load(parentGoroutine())
	return isAwaited
}

// turnOnStack returns TURN in an awaited turn, OTHER_TURN in any other turn, and otherwise zero.
func turnOnStack() wire.Call_Origin {
	switch innermostCaller("(*Chains).runAwaitedTurn", "(*Chains).RunTurn") {
	case "(*Chains).runAwaitedTurn":
		return wire.Call_TURN
	case "(*Chains).RunTurn":
		return wire.Call_OTHER_TURN
	}
	return wire.Call_ORIGIN_UNSPECIFIED
}

// isDurableTurn reports whether this goroutine runs the turn of a durable grain.
func isDurableTurn() bool { return innermostCaller("(*activation).run") != "" }

// innermostCaller returns the first of some functions of this package that is on the stack, or "".
func innermostCaller(functions ...string) string {
	var callers [framesMax]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		frame, hasMore := frames.Next()
		_, function, _ := strings.Cut(frame.Function, "/internal/durable.")
		if slices.Contains(functions, function) {
			return function
		}
		if !hasMore {
			return ""
		}
	}
}

// isMarked reports whether a handover may be waiting for a call.
func (c *call) isMarked() bool { return c.origin == wire.Call_TURN }

// delaysMarkedCalls reports whether marked calls wait for the next turn of a grain, or soon will.
// The caller holds the host's lock.
func (g *grain) delaysMarkedCalls(now time.Time) bool {
	g.mayHaveMarkedCall = g.mayHaveMarkedCall && slices.ContainsFunc(g.calls, (*call).isMarked)
	return g.mayHaveMarkedCall || now.Before(g.marksCallsUntil)
}

// recordDelay is called at the end of a turn, with mu held. A long turn that has delayed a marked
// call has probably waited for a held call. A grain that many chains share would block the handover
// in that way again and again, so it marks all its calls for a while.
func (h *host) recordDelay(t *turn) {
	if !t.marksCalls && t.grain.mayHaveMarkedCall && time.Since(t.began) >= resendPauseMin {
		t.grain.marksCallsUntil = time.Now().Add(h.service.Patience / 2)
	}
}
