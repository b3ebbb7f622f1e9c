package askqueue

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/persystem"
)

// The last process of a cluster has no quorum, and closes its groups one after the other. If each
// waited for its commands anew, the waits would add up. So when one client of an actor system has
// waited in vain, the others count the time for which their own commands have been stalled already.
// A group that works is not affected, because its commands are not stalled.

const (
	// stallTimeout is the time without an applied command after which Await gives up. It allows for
	// an election, and for the client's first retry at another member.
	stallTimeout = 5 * time.Second
	// After a wait in vain, commands count as stalled after silenceMin at the earliest, or after
	// rejectionMin if members reject them.
	silenceMin, rejectionMin = 500 * time.Millisecond, 100 * time.Millisecond
)

// A vainWait has ended at some time, with commands that were stalled for so long.
type vainWait struct {
	endedAt time.Time
	stalled time.Duration
}

// An allowance has the last wait in vain of an actor system.
type allowance struct{ last atomic.Pointer[vainWait] }

var allowances = persystem.NewSlot[allowance](nil)

// spend records a wait that has given commands up.
func (a *allowance) spend(p Progress) {
	if p.Stalled < rejectionMin { // the caller's time was up
		return
	}
	stalled := min(p.Stalled, stallTimeout)
	if last := a.recent(); last != nil {
		stalled = last.stalled
	}
	a.last.Store(&vainWait{time.Now(), stalled})
}

// isSpentFor reports whether commands have had as much time as those of a recent wait in vain.
func (a *allowance) isSpentFor(p Progress) bool {
	last := a.recent()
	return last != nil && (p.Stalled >= max(last.stalled, silenceMin) ||
		p.IsRejected && p.Stalled >= rejectionMin)
}

func (a *allowance) recent() *vainWait {
	if last := a.last.Load(); last != nil && time.Since(last.endedAt) < stallTimeout {
		return last
	}
	return nil
}
