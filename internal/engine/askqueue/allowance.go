package askqueue

import (
	"maps"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/persystem"
)

// The last process of a cluster has no quorum, and closes its groups one after the other. If each
// waited for its commands anew, the waits would add up. So when one client of an actor system has
// waited in vain, the others with a member in the same processes count the time for which their own
// commands have been stalled already. The wait says nothing about the groups of other processes,
// nor to a caller that allows more time: a short wait also ends in vain at a slow command.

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

func (w vainWait) isRecent() bool { return time.Since(w.endedAt) < stallTimeout }

// An allowance has the waits in vain of an actor system. It is safe for concurrent use.
type allowance struct {
	mu sync.Mutex
	// last has the last wait for each of [Client.Peers]. Guarded by mu.
	last map[string]vainWait
}

var allowances = persystem.NewSlot[allowance](nil)

// spend records a wait that has given commands up.
func (a *allowance) spend(peers []string, p Progress) {
	if p.Stalled < rejectionMin { // the caller's time was up
		return
	}
	stalled := min(p.Stalled, stallTimeout)
	if last, ok := a.recent(peers); ok {
		stalled = max(stalled, last.stalled)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.last == nil {
		a.last = map[string]vainWait{}
	}
	maps.DeleteFunc(a.last, func(_ string, w vainWait) bool { return !w.isRecent() })
	for _, peer := range peers {
		a.last[peer] = vainWait{time.Now(), stalled}
	}
}

// isSpentFor reports whether commands have had as much time as those of a recent wait in vain,
// which was about as long as the allowed time, or longer.
func (a *allowance) isSpentFor(peers []string, p Progress, allowed time.Duration) bool {
	last, ok := a.recent(peers)
	if !ok || allowed > last.stalled+rejectionMin {
		return false
	}
	return p.Stalled >= max(last.stalled, silenceMin) || p.IsRejected && p.Stalled >= rejectionMin
}

func (a *allowance) recent(peers []string) (vainWait, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, peer := range peers {
		if last, ok := a.last[peer]; ok && last.isRecent() {
			return last, true
		}
	}
	return vainWait{}, false
}
