package apply

import (
	"sync/atomic"
	"time"
)

const (
	// workSlice is the time for which a snapshot works between two pauses.
	workSlice = time.Millisecond
	// pauseFactor is the ratio of a pause to the work before it. pauseMax limits the pause, because a
	// state machine that takes long between two writes is probably waiting for something other than
	// the CPU.
	pauseFactor = 2
	pauseMax    = 20 * time.Millisecond
)

// A pacer throttles the writing of a snapshot, so that it leaves CPU time for commands. All members
// take their snapshots at the same index, and each would otherwise keep a CPU busy for seconds. It
// does not pause while no commands are applied.
type pacer struct {
	// isAwaited is true while a request waits for the snapshot. There are no pauses then, because
	// the request may have a timeout.
	isAwaited *atomic.Bool
	// applied is the state machine's applied index. seen is its value at the start of the current
	// slice.
	applied *atomic.Uint64
	seen    uint64
	// worked is the working time in the current slice, without the time since resumed.
	worked  time.Duration
	resumed time.Time
}

func newPacer(applied *atomic.Uint64, isAwaited *atomic.Bool) pacer {
	return pacer{isAwaited: isAwaited, applied: applied, seen: applied.Load(), resumed: time.Now()}
}

// endPiece is called when the state machine writes a piece of the snapshot. It reports whether the
// state machine has worked for workSlice since the last pause.
func (p *pacer) endPiece() bool {
	p.worked += time.Since(p.resumed)
	return p.worked >= workSlice
}

// pause is called after each workSlice of work. It sleeps if commands were applied during that
// work, or during the pause before it.
func (p *pacer) pause() {
	if applied := p.applied.Load(); applied != p.seen && !p.isAwaited.Load() {
		p.seen = applied
		time.Sleep(min(pauseFactor*p.worked, pauseMax))
	}
	p.worked = 0
}

// resume is called before the next piece of work. The time since endPiece does not count as work.
func (p *pacer) resume() { p.resumed = time.Now() }
