package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/platform/retry"
)

// A stack overflow or running out of memory kills the process. No failure is recorded, so the next
// leader would deliver the same letter, and crash too. A commit before each turn would identify
// that letter, but would slow down all others. Instead, each crash narrows the search:
//
//  1. A leader that finds due letters at its start stores the current time.
//  2. The next leader watches the remaining letters that were due by that time: it commits a mark
//     before each of their turns, and removes the mark afterwards.
//  3. A leader that finds a mark counts a lost turn for the letter. The letter may only have run at
//     the same time as the harmful one, so it becomes a suspect, and its next turn runs alone in
//     the process (isolation.go).
//  4. A letter that loses a turn while it runs alone counts as failing.
//
// If a watched letter causes a grain to start, the start is watched in the same way.

const (
	// watchTime limits the duration of step 2, in which a grain handles only one letter per commit.
	watchTime = 10 * time.Second
	// Each retry of a letter that crashes may kill a process, so its backoff is long.
	crashPauseMin, crashPauseMax = time.Minute, 16 * time.Minute

	crashCause = "its process has ended several times during its turn: look for a stack " +
		"overflow, a lack of memory or an exit in the logs"
)

// A suspicion selects the letters that step 2 watches: those that were due by dueBy, until the
// local time until. It is constant once the leader serves requests.
type suspicion struct {
	dueBy uint64
	until time.Time
}

// reviewCrashes evaluates the marks that the previous leader has left, and commits the result.
func (pl *partitionLeader) reviewCrashes(ctx context.Context) error {
	pl.mu.Lock()
	pl.suspicion = suspicion{pl.pending.Began(), time.Now().Add(watchTime)}
	for key, mark := range pl.table.Marks() {
		pl.reviewMark(key, mark)
	}
	if key := pl.pending.FirstLetter(); key != "" && key.Due() <= pl.clock.latest() {
		pl.pending.SetBegan(pl.clock.latest())
	}
	pl.mu.Unlock()
	for {
		pl.mu.Lock()
		b := pl.pending.Next()
		pl.mu.Unlock()
		if b == nil {
			return nil
		}
		if err := pl.commit(ctx, b); err != nil {
			return err
		}
	}
}

// reviewMark handles one mark of an earlier leader. The caller holds mu, as for all of the leader's
// methods below.
func (pl *partitionLeader) reviewMark(key store.LetterKey, mark store.Mark) {
	pl.pending.BeginWrites()
	pl.pending.PutMark(key, store.Mark{})
	letter := pl.pending.Letter(key)
	if letter == nil {
		return
	}
	if mark.Step == store.Pause {
		pl.pauseStarts(key, mark.Until)
		return
	}
	letter.LostTurns++
	pause := crashPauseMin
	if isBlamed(letter) {
		pause = retry.Backoff(crashPauseMin, crashPauseMax, int(letter.Failure.Count))
	} else if !mark.IsAlone {
		pl.pending.PutLetter(key, letter)
		return
	}
	due := pl.timeAfter(pause)
	pl.countFailure(letter, crashCause)
	if mark.Step == store.Start {
		pl.pending.PutLetter(key, letter)
		pl.pauseStarts(key, due)
	} else {
		pl.pending.Dequeue(key)
		pl.enqueue(letter, due)
	}
}

// isBlamed reports whether a letter is considered the cause of a crash.
func isBlamed(letter *wire.Letter) bool { return letter.Failure.GetCause() == crashCause }

// isSuspect reports whether a letter has lost a turn in a crash, and may be innocent.
func isSuspect(letter *wire.Letter) bool { return letter.GetLostTurns() > 0 && !isBlamed(letter) }

// causeOf returns the cause of a letter's failure for display. It appends a caveat to crashCause,
// whose own text cannot change because it is stored.
func causeOf(letter *wire.Letter) string {
	if isBlamed(letter) {
		return crashCause + "; a call or other code in that process may also be the cause"
	}
	return letter.Failure.GetCause()
}

// pauseStarts pauses the letters of key's grain until the given time. It stores a mark, so that
// later leaders continue the pause.
func (pl *partitionLeader) pauseStarts(key store.LetterKey, until uint64) {
	if now := pl.clock.now(); now < until {
		pl.pauseLetters(pl.grain(key.Grain()), time.Duration(until-now))
		pl.pending.PutMark(key, store.Mark{Step: store.Pause, Until: until})
	}
}

// watchFor returns key if the letter's turn needs a mark, and otherwise "". letter may be nil.
func (pl *partitionLeader) watchFor(key store.LetterKey, letter *wire.Letter) store.LetterKey {
	isWatched := key.Due() <= pl.suspicion.dueBy && time.Now().Before(pl.suspicion.until)
	if letter == nil || letter.LostTurns == 0 && !isWatched {
		return ""
	}
	return key
}

// endWatch removes the mark of a watched turn. Call it after the turn's other writes.
func (pl *partitionLeader) endWatch(t *turn) {
	if t.watched != "" {
		pl.pending.PutMark(t.watched, store.Mark{})
	}
}

// markAsShared updates the stored crash mark of a grain's turn, to record that the turn no longer
// runs alone in its process.
func (pl *partitionLeader) markAsShared(g *grain) {
	for _, t := range pl.turns {
		if mark := pl.pending.Mark(t.watched); t.grain == g && mark.IsAlone {
			pl.pending.PutMark(t.watched, store.Mark{Step: mark.Step})
		}
	}
}

// beginWatch stores a crash mark for a watched turn, and waits for its commit before the grain's
// code runs. It returns an error if the leader stops first.
func (a *activation) beginWatch(step store.Step) error {
	pl, key := a.leader, a.turn.watched
	if key == "" {
		return nil
	}
	pl.mu.Lock()
	pl.pending.BeginWrites()
	pl.pending.PutMark(key, store.Mark{Step: step, IsAlone: a.grain.aloneUntil != nil})
	pl.mu.Unlock()
	return a.awaitCommit()
}
