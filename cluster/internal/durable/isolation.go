package durable

import (
	"sync"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A crash incriminates a letter only if no other letter was running in the process. So a suspect
// letter (crashes.go) waits until the admitted grains of all partitions have finished, and no other
// grain is admitted until the suspect's turn is committed. Calls continue, because their callers
// cannot wait.
//
// A turn that hangs must not block all letters forever, so both waits have a time limit. After it,
// the suspect runs concurrently with other letters. A crash then blames none of them, and the limit
// doubles for the next attempt.
//
// So that suspects cannot starve the other letters, the letters that a suspect has delayed may
// afterwards run for as long as they have waited.
//
// A crash during a billing run may leave a thousand suspects, and running them one by one could
// take a quarter of an hour. Such a large set is called a crowd. At first, its suspects only start
// one after another, and may overlap. That costs one more crash, but leaves as suspects only the
// few that were running at that moment.

const (
	// crowdMin is the number of grains waiting in a lane at which its suspects count as a crowd.
	crowdMin = 4
	// crowdInterval is how long the next suspect of a crowd waits before it starts anyway.
	crowdInterval = 2 * slowTurn
	// isolationDoublings limits how often the time limit doubles. It starts at Config.Patience.
	isolationDoublings = 4
	// requestTime is how long a suspect's request to run alone stays valid. Its lane renews the
	// request much sooner.
	requestTime = 10 * slowTurn
)

// An isolation decides which leaders of a process may admit a grain. It is safe for concurrent use.
// A leader that is refused asks again after slowTurn.
type isolation struct {
	mu sync.Mutex // guards all fields
	// admitted counts the admitted grains of each running leader.
	admitted map[*partitionLeader]int
	// owner is the leader whose suspect runs alone, or nil.
	owner *partitionLeader
	// requestedAt is when a suspect began to wait for the admitted grains, and repeatedAt is when
	// it last renewed its request.
	requestedAt, repeatedAt time.Time
	// crowdAt is when a suspect of a crowd was last admitted.
	crowdAt time.Time
	// heldAt is when a suspect began to delay other grains, or zero. No suspect may delay them
	// again before sharedUntil.
	heldAt, sharedUntil time.Time
}

// enter reports whether a leader may admit a grain that need not run alone, and counts the grain if
// so.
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

// enterAlone is like enter, for a suspect. After waiting for patience, it admits the suspect even
// though other grains are still running.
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

// share starts a period in which the delayed grains may run. The period is long enough for each
// leader to ask at least once.
func (i *isolation) share() {
	if !i.heldAt.IsZero() {
		i.sharedUntil = time.Now().Add(max(time.Since(i.heldAt), 2*slowTurn))
		i.heldAt, i.repeatedAt = time.Time{}, time.Time{}
	}
}

// isActive reports whether a suspect is running alone, is waiting to, or has recently delayed other
// grains.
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

// leave undoes one successful enter or enterAlone.
func (i *isolation) leave(pl *partitionLeader) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.admitted[pl] > 0 { // zero if the leader has stopped meanwhile
		i.admitted[pl]--
	}
}

// open ends the isolation of pl's suspect, if there is one, so that other grains can enter.
func (i *isolation) open(pl *partitionLeader) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.owner == pl {
		i.owner = nil
		i.share()
	}
}

// forget removes a leader that has stopped.
func (i *isolation) forget(pl *partitionLeader) {
	i.open(pl)
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.admitted, pl)
}

// enter reports whether the isolation lets the first grain of a lane run a letter now. The caller
// holds mu here and in endIsolation.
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

// endIsolation ends a grain's isolation. Other grains are admitted only after a commit, when the
// stored mark no longer claims that the grain runs alone.
func (pl *partitionLeader) endIsolation(g *grain) {
	if g.aloneUntil != nil {
		g.aloneUntil.Stop()
		g.aloneUntil = nil
		pl.markAsShared(g)
		pl.pending.AfterCommit(func() { pl.service.isolation.open(pl) })
	}
}
