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

// An isolation decides which hosts of a process may admit a grain. It is safe for concurrent use.
// A host that is refused asks again after slowTurn.
type isolation struct {
	mu sync.Mutex // guards all fields
	// admitted counts the grains of each host that runs.
	admitted map[*host]int
	// owner is the host whose suspect runs alone, or nil.
	owner *host
	// A suspect has been waiting for the admitted grains from requestedAt until repeatedAt.
	requestedAt, repeatedAt time.Time
	// crowdAt is the time at which the last suspect of a crowd has entered.
	crowdAt time.Time
	// Other grains have been held up since heldAt, if that is not zero. No suspect holds them up
	// again before sharedUntil.
	heldAt, sharedUntil time.Time
}

// enter reports whether a host may admit a grain beside others, and counts it if so.
func (i *isolation) enter(h *host, isOfCrowd bool) bool {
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
	i.admitted[h]++
	return true
}

// enterAlone is enter for a suspect. It gives up on running alone after some patience.
func (i *isolation) enterAlone(h *host, patience time.Duration) (hasEntered, isAlone bool) {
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
		i.owner = h
	} else {
		i.share()
	}
	i.admitted[h]++
	i.repeatedAt = time.Time{}
	return true, isAlone
}

// share gives the grains that were held up their time, in which each host asks at least once.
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
func (i *isolation) leave(h *host) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.admitted[h] > 0 { // otherwise the host has ended
		i.admitted[h]--
	}
}

// open lets other grains enter after a suspect of a host.
func (i *isolation) open(h *host) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.owner == h {
		i.owner = nil
		i.share()
	}
}

// forget follows the end of a host.
func (i *isolation) forget(h *host) {
	i.open(h)
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.admitted, h)
}

// enter reports whether the first grain of a lane may be admitted for a letter. The caller holds
// mu, as for the next method.
func (h *host) enter(l *lane, g *grain, letter *wire.Letter) bool {
	process := &h.service.isolation
	switch {
	case h.running.Err() != nil:
		return false
	case !isSuspect(letter):
		return process.enter(h, false)
	case letter.LostTurns == 1 && l.waiting() >= crowdMin:
		return process.enter(h, true)
	}
	patience := h.service.Patience << min(letter.LostTurns-1, isolationDoublings)
	hasEntered, isAlone := process.enterAlone(h, patience)
	if isAlone {
		g.aloneUntil = time.AfterFunc(patience, func() {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.endIsolation(g)
		})
	}
	return hasEntered
}

// endIsolation admits other grains when the log no longer shows that a grain runs alone.
func (h *host) endIsolation(g *grain) {
	if g.aloneUntil != nil {
		g.aloneUntil.Stop()
		g.aloneUntil = nil
		h.markAsShared(g)
		h.pending.AfterCommit(func() { h.service.isolation.open(h) })
	}
}
