package durable

import (
	"context"
	"strings"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/platform/async"
)

// A stack overflow or a lack of memory ends the process, so no failure is recorded, and the next
// host gives the same letter its turn. A commit before each turn would find that letter, but would
// slow all others down. So the suspicion narrows with each crash:
//
//  1. A host that begins with letters that are due records its time.
//  2. The letters that were due by then, and that the next host still finds, are watched: a mark is
//     committed before their turn, and removed after it.
//  3. A host that finds a mark counts a lost turn. That letter may only have run beside the harmful
//     one, so it is a suspect, and its next turn runs alone in its process (isolation.go).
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

// The values of a watchRow. The first two are in upper case while the turn runs alone, which
// releases up to 0.6 take for a pause that is over. A time follows pauseMark: until then, no letter
// starts the grain.
const turnMark, startMark, pauseMark = "t", "s", "p"

// A suspicion selects the letters of the second step. It does not change while the host serves.
type suspicion struct {
	dueBy uint64
	until time.Time
}

// reviewCrashes commits what a new host concludes from the end of its predecessor.
func (h *host) reviewCrashes(ctx context.Context) error {
	h.mu.Lock()
	h.suspicion = suspicion{numberIn(h.draft.get(beganRow)), time.Now().Add(watchTime)}
	h.table.copy().scan(watchRow, "", func(row, mark string) bool {
		h.reviewMark(row[len(watchRow):], mark)
		return true
	})
	if key, _ := h.draft.first(queueRow, ""); key != "" && dueTimeIn(key) <= h.clock.latest() {
		h.draft.put(beganRow, number(h.clock.latest()))
	}
	h.mu.Unlock()
	for {
		h.mu.Lock()
		b := h.draft.next()
		h.mu.Unlock()
		if b == nil {
			return nil
		}
		if err := h.commit(ctx, b); err != nil {
			return err
		}
	}
}

// reviewMark is called with mu held, as all further methods but the last are.
func (h *host) reviewMark(key, mark string) {
	h.draft.beginWrites()
	h.draft.put(watchRow+key, "")
	letter := h.letterAt(key)
	if letter == nil {
		return
	}
	if until, isPause := strings.CutPrefix(mark, pauseMark); isPause {
		h.pauseStarts(key, numberIn(until))
		return
	}
	letter.LostTurns++
	pause := crashPauseMin
	if isBlamed(letter) {
		pause = async.Backoff(crashPauseMin, crashPauseMax, int(letter.Failure.Count))
	} else if !hasRunAlone(mark) {
		h.putLetter(key, letter)
		return
	}
	due := h.timeAfter(pause)
	h.countFailure(letter, crashCause)
	if strings.EqualFold(mark, startMark) {
		h.putLetter(key, letter)
		h.pauseStarts(key, due)
	} else {
		h.dequeue(key)
		h.enqueue(letter, due)
	}
}

func hasRunAlone(mark string) bool {
	return mark == strings.ToUpper(turnMark) || mark == strings.ToUpper(startMark)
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

// pauseStarts pauses the grain of a letter until a time, also in later hosts.
func (h *host) pauseStarts(key string, until uint64) {
	if now := h.clock.now(); now < until {
		to, _ := addressIn(key)
		h.pauseLetters(h.grain(to), time.Duration(until-now))
		h.draft.put(watchRow+key, pauseMark+number(until))
	}
}

// clearSuspicion keeps a planned handover from counting as a crash.
func (h *host) clearSuspicion() {
	if h.draft.get(beganRow) != "" {
		h.draft.put(beganRow, "")
	}
}

// watchFor returns the key of a letter whose turn needs a mark, or "". The letter may be nil.
func (h *host) watchFor(key string, letter *wire.Letter) string {
	isWatched := dueTimeIn(key) <= h.suspicion.dueBy && time.Now().Before(h.suspicion.until)
	if letter == nil || letter.LostTurns == 0 && !isWatched {
		return ""
	}
	return key
}

// endWatch follows the other writes of a turn.
func (h *host) endWatch(t *turn) {
	if t.watched != "" {
		h.draft.put(watchRow+t.watched, "")
	}
}

// markAsShared records that the turn of a grain no longer runs alone.
func (h *host) markAsShared(g *grain) {
	for _, t := range h.turns {
		row := watchRow + t.watched
		if mark := h.draft.get(row); t.grain == g && hasRunAlone(mark) {
			h.draft.put(row, strings.ToLower(mark))
		}
	}
}

// beginWatch commits the mark of a watched turn. It returns an error if the host ends first.
func (a *activation) beginWatch(mark string) error {
	h, key := a.host, a.turn.watched
	if key == "" {
		return nil
	}
	h.mu.Lock()
	if a.grain.aloneUntil != nil {
		mark = strings.ToUpper(mark)
	}
	h.draft.beginWrites()
	h.draft.put(watchRow+key, mark)
	h.mu.Unlock()
	return a.awaitCommit()
}
