// Package lag detects whether the goroutines of this process wait long for a CPU. While they do,
// timeouts that count ticks skip some ticks. Otherwise replies would be late for many groups at
// once, and the resulting elections would use up the remaining CPU.
package lag

import (
	"runtime"
	"sync/atomic"
)

const (
	// hops is the number of goroutines through which a message and its reply pass in a process.
	hops = 4
	// skipsMax limits the ticks that are skipped in a row, so that every timeout ends. One more is
	// skipped for each membersPerSkip members, because a message may wait for a turn of each
	// member.
	skipsMax, membersPerSkip = 5, 200
)

// A Gauge decides which ticks of one source count. The zero value is ready for use. Its calls must
// not overlap.
type Gauge struct {
	// isProbing reports that the probe goroutine, which the last counted tick has started, is still
	// waiting to be scheduled.
	isProbing atomic.Bool
	skips     int
}

// Counts reports whether a tick counts. It does if, since the last counted tick, a message has had
// enough time to pass through this process, or if too many ticks were skipped. members is the
// number of members in the process.
func (g *Gauge) Counts(members int) bool {
	if g.isProbing.CompareAndSwap(false, true) {
		go g.probe()
	} else if g.skips < skipsMax+members/membersPerSkip {
		g.skips++
		return false
	}
	g.skips = 0
	return true
}

func (g *Gauge) probe() {
	for range hops {
		runtime.Gosched()
	}
	g.isProbing.Store(false)
}
