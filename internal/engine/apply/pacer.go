package apply

import (
	"sync/atomic"
	"time"
)

const (
	// workSlice is the time for which a snapshot works between two pauses.
	workSlice = time.Millisecond
	// pauseFactor is the ratio of a pause to the work before it. pauseMax limits it, because a
	// machine that takes long for one piece probably waits for something else than the CPU.
	pauseFactor = 2
	pauseMax    = 20 * time.Millisecond
)

// A pacer makes a snapshot leave room for commands. All members take theirs at the same index, and
// each would otherwise keep a CPU busy for seconds. Without commands, there are no pauses.
type pacer struct {
	// isAwaited: a request waits for the snapshot, and may have a timeout. Then there are none.
	isAwaited *atomic.Bool
	// applied is the index of the machine, and seen its value at the start of the present slice.
	applied *atomic.Uint64
	seen    uint64
	// worked is the time of the present slice, apart from that since resumed.
	worked  time.Duration
	resumed time.Time
}

func newPacer(applied *atomic.Uint64, isAwaited *atomic.Bool) pacer {
	return pacer{isAwaited: isAwaited, applied: applied, seen: applied.Load(), resumed: time.Now()}
}

// endPiece follows a piece of the machine's work, and reports whether that ends a slice.
func (p *pacer) endPiece() bool {
	p.worked += time.Since(p.resumed)
	return p.worked >= workSlice
}

// pause follows a slice. It sleeps if commands were applied in that slice, or in the pause before.
func (p *pacer) pause() {
	if applied := p.applied.Load(); applied != p.seen && !p.isAwaited.Load() {
		p.seen = applied
		time.Sleep(min(pauseFactor*p.worked, pauseMax))
	}
	p.worked = 0
}

// resume precedes the next piece. The time since pause does not count as work.
func (p *pacer) resume() { p.resumed = time.Now() }
