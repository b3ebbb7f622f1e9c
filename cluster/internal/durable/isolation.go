package durable

import (
	"sync"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A crash proves something about a letter only if no other one ran in its process. So a suspect
// waits until the admitted grains of all partitions have finished, and no other grain is admitted
// until its own turn is committed. Calls go on, because their callers cannot wait.
//
// A turn that hangs must not hold up all letters for ever, so both waits are limited. The suspect
// then runs beside others, a crash blames none of them, and the limit doubles for the next attempt.
//
// After each such suspect, the letters that it has held up get as much time as they have waited.
//
// A crash during a billing run may leave a thousand suspects, whose turns would take a quarter of
// an hour if each waited for the last. The suspects of such a crowd first only begin one at a time.
// That costs one more crash, and leaves the few that were running then.

const (
	// crowdMin is the length of a line from which on its suspects are a crowd.
	crowdMin = 4
	// crowdInterval is the time after which the next suspect of a crowd begins beside the others.
	crowdInterval = 2 * slowTurn
	// isolationDoublings limits the growth of the waits, which begin at Config.Patience.
	isolationDoublings = 4
	// requestTime is the time for which a suspect's request holds. Its lane repeats it much sooner.
	requestTime = 10 * slowTurn
)

// An isolation decides which leaders of a process may admit a grain. It is safe for concurrent use.
// A leader that is refused asks again after slowTurn.
type isolation struct {
	mu sync.Mutex // guards all fields
	// admitted counts the grains of each leader that runs.
	admitted map[*partitionLeader]int
	// owner is the leader whose suspect runs alone, or nil.
	owner *partitionLeader
	// A suspect has been waiting for the admitted grains from requestedAt until repeatedAt.
	requestedAt, repeatedAt time.Time
	// crowdAt is the time at which the last suspect of a crowd has entered.
	crowdAt time.Time
	// Other grains have been held up since heldAt, if that is not zero. No suspect holds them up
	// again before sharedUntil.
	heldAt, sharedUntil time.Time
}

// enter reports whether a leader may admit a grain beside others, and counts it if so.
func (i *isolation) enter(pl *partitionLeader, isOfCrowd bool) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.owner != nil || i.isRequested() {
		if i.heldAt.IsZero() {
			i.heldAt = time.Now()
		}
		return false
	}
	if isOfCrowd {
		if !i.isEmpty() && time.Since(i.crowdAt) < crowdInterval {
			return false
		}
		i.crowdAt = time.Now()
	}
	i.admitted[pl]++
	return true
}

// enterAlone is enter for a suspect. It gives up on running alone after some patience.
func (i *isolation) enterAlone(
	pl *partitionLeader, patience time.Duration,
) (hasEntered, isAlone bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if time.Now().Before(i.sharedUntil) {
		return false, false
	}
	if i.owner != nil {
		i.requestedAt = time.Now()
	} else if !i.isRequested() {
		i.requestedAt, i.heldAt = time.Now(), time.Time{}
	}
	i.repeatedAt, isAlone = time.Now(), i.isEmpty()
	if i.owner != nil || !isAlone && time.Since(i.requestedAt) < patience {
		return false, false
	}
	if isAlone {
		i.owner = pl
	} else {
		i.share()
	}
	i.admitted[pl]++
	i.repeatedAt = time.Time{}
	return true, isAlone
}

// share gives the grains that were held up their time, in which each leader asks at least once.
func (i *isolation) share() {
	if !i.heldAt.IsZero() {
		i.sharedUntil = time.Now().Add(max(time.Since(i.heldAt), 2*slowTurn))
		i.heldAt, i.repeatedAt = time.Time{}, time.Time{}
	}
}

// isActive reports whether suspects are taking turns with the other grains.
func (i *isolation) isActive() bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.owner != nil || i.isRequested() || time.Since(i.sharedUntil) < requestTime
}

func (i *isolation) isEmpty() bool {
	for _, count := range i.admitted {
		if count > 0 {
			return false
		}
	}
	return true
}

func (i *isolation) isRequested() bool {
	return !i.repeatedAt.IsZero() && time.Since(i.repeatedAt) < requestTime
}

// leave follows each entry.
func (i *isolation) leave(pl *partitionLeader) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.admitted[pl] > 0 { // otherwise the leader has ended
		i.admitted[pl]--
	}
}

// open lets other grains enter after a suspect of a leader.
func (i *isolation) open(pl *partitionLeader) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.owner == pl {
		i.owner = nil
		i.share()
	}
}

// forget follows the end of a leader.
func (i *isolation) forget(pl *partitionLeader) {
	i.open(pl)
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.admitted, pl)
}

// enter reports whether the first grain of a lane may be admitted for a letter. The caller holds
// mu, as for the next method.
func (pl *partitionLeader) enter(l *lane, g *grain, letter *wire.Letter) bool {
	process := &pl.service.isolation
	switch {
	case pl.running.Err() != nil:
		return false
	case !isSuspect(letter):
		return process.enter(pl, false)
	case letter.LostTurns == 1 && l.waiting() >= crowdMin:
		return process.enter(pl, true)
	}
	patience := pl.service.Patience << min(letter.LostTurns-1, isolationDoublings)
	hasEntered, isAlone := process.enterAlone(pl, patience)
	if isAlone {
		g.aloneUntil = time.AfterFunc(patience, func() {
			pl.mu.Lock()
			defer pl.mu.Unlock()
			pl.endIsolation(g)
		})
	}
	return hasEntered
}

// endIsolation admits other grains when the log no longer shows that a grain runs alone.
func (pl *partitionLeader) endIsolation(g *grain) {
	if g.aloneUntil != nil {
		g.aloneUntil.Stop()
		g.aloneUntil = nil
		pl.markAsShared(g)
		pl.pending.AfterCommit(func() { pl.service.isolation.open(pl) })
	}
}
