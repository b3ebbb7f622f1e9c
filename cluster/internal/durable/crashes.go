package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/platform/async"
)

// A stack overflow or a lack of memory ends the process, so no failure is recorded, and the next
// leader gives the same letter its turn. A commit before each turn would find that letter, but
// would slow all others down. So the suspicion narrows with each crash:
//
//  1. A leader that begins with letters that are due records its time.
//  2. The letters that were due by then, and that the next leader still finds, are watched: a mark
//     is committed before their turn, and removed after it.
//  3. A leader that finds a mark counts a lost turn. That letter may only have run beside the
//     harmful one, so it is a suspect, and its next turn runs alone in its process (isolation.go).
//  4. A letter that has lost a turn while it ran alone counts as failing.
//
// The start of a grain is watched in the same way, if it is for such a letter.

const (
	// watchTime limits the second step, in which a grain handles one letter in each commit.
	watchTime = 10 * time.Second
	// Each further attempt may cost a process, so the pause is long, and doubles a few times.
	crashPauseMin, crashPauseMax = time.Minute, 16 * time.Minute

	crashCause = "its process has ended several times during its turn: look for a stack " +
		"overflow, a lack of memory or an exit in the logs"
)

// A suspicion selects the letters of the second step. It does not change while the leader serves.
type suspicion struct {
	dueBy uint64
	until time.Time
}

// reviewCrashes commits what a new leader concludes from the end of its predecessor.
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

// reviewMark is called with mu held, as all further methods but the last are.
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
		pause = async.Backoff(crashPauseMin, crashPauseMax, int(letter.Failure.Count))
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

// isBlamed reports whether a letter is known to end its process.
func isBlamed(letter *wire.Letter) bool { return letter.Failure.GetCause() == crashCause }

// isSuspect reports whether a letter has lost a turn in a crash, and may be innocent.
func isSuspect(letter *wire.Letter) bool { return letter.GetLostTurns() > 0 && !isBlamed(letter) }

// causeOf returns the cause of a letter's failure. crashCause cannot change, because it is stored.
func causeOf(letter *wire.Letter) string {
	if isBlamed(letter) {
		return crashCause + "; a call or other code in that process may also be the cause"
	}
	return letter.Failure.GetCause()
}

// pauseStarts pauses the grain of a letter until a time, also in later leaders.
func (pl *partitionLeader) pauseStarts(key store.LetterKey, until uint64) {
	if now := pl.clock.now(); now < until {
		pl.pauseLetters(pl.grain(key.Grain()), time.Duration(until-now))
		pl.pending.PutMark(key, store.Mark{Step: store.Pause, Until: until})
	}
}

// watchFor returns the key of a letter whose turn needs a mark, or "". The letter may be nil.
func (pl *partitionLeader) watchFor(key store.LetterKey, letter *wire.Letter) store.LetterKey {
	isWatched := key.Due() <= pl.suspicion.dueBy && time.Now().Before(pl.suspicion.until)
	if letter == nil || letter.LostTurns == 0 && !isWatched {
		return ""
	}
	return key
}

// endWatch follows the other writes of a turn.
func (pl *partitionLeader) endWatch(t *turn) {
	if t.watched != "" {
		pl.pending.PutMark(t.watched, store.Mark{})
	}
}

// markAsShared records that the turn of a grain no longer runs alone.
func (pl *partitionLeader) markAsShared(g *grain) {
	for _, t := range pl.turns {
		if mark := pl.pending.Mark(t.watched); t.grain == g && mark.IsAlone {
			pl.pending.PutMark(t.watched, store.Mark{Step: mark.Step})
		}
	}
}

// beginWatch commits the mark of a watched turn. It returns an error if the leader ends first.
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
