package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A stack overflow or a lack of memory ends the process, so no failure is recorded, and the next
// host gives the same letter its turn. A commit before each turn would find that letter, but would
// slow all others down. So the suspicion narrows with each crash:
//
//  1. A host that begins with letters that are due records its time.
//  2. The letters that were due by then, and that the next host still finds, are watched: a mark is
//     committed before their turn, and removed after it.
//  3. A host that finds a mark counts a lost turn. That letter may only have run beside the harmful
//     one, so the letters with a lost turn run one at a time in their process.
//  4. After another lost turn, the letter counts as failing.
//
// The start of a grain is watched in the same way, if it is for such a letter.

const (
	// watchTime limits the second step, in which a grain handles one letter in each commit.
	watchTime = 10 * time.Second
	// lostTurnsMax is the number of lost turns at which a letter fails.
	lostTurnsMax = 2
	// Each further attempt may cost a process, so the pause is long, and doubles a few times.
	crashPauseMin, crashPauseDoublings = time.Minute, 4

	crashCause = "its process has ended several times during its turn: look for a stack " +
		"overflow, a lack of memory or an exit in the logs"
)

// The values of a watchRow. A time follows pauseMark: until then, no letter starts the grain.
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

// reviewMark is called with mu held, as the next four methods are.
func (h *host) reviewMark(key, mark string) {
	h.draft.beginWrites()
	h.draft.put(watchRow+key, "")
	letter := h.letterAt(key)
	if letter == nil {
		return
	}
	if mark != turnMark && mark != startMark {
		h.pauseStarts(key, numberIn(mark[len(pauseMark):]))
		return
	}
	letter.LostTurns++
	if letter.LostTurns < lostTurnsMax {
		h.putLetter(key, letter)
		return
	}
	due := h.timeAfter(crashPauseMin << min(letter.LostTurns-lostTurnsMax, crashPauseDoublings))
	h.countFailure(letter, crashCause)
	if mark == startMark {
		h.putLetter(key, letter)
		h.pauseStarts(key, due)
	} else {
		h.dequeue(key)
		h.enqueue(letter, due)
	}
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

// A watch belongs to a turn that may end its process.
type watch struct {
	// key is that of the letter. runsAlone: the letter has lost a turn.
	key       string
	runsAlone bool
	// leave lets the next turn run alone. It is nil unless this one does.
	leave func()
}

// watchFor returns nil for an ordinary letter, and for none.
func (h *host) watchFor(key string, letter *wire.Letter) *watch {
	isSuspect := dueTimeIn(key) <= h.suspicion.dueBy && time.Now().Before(h.suspicion.until)
	if letter == nil || letter.LostTurns == 0 && !isSuspect {
		return nil
	}
	return &watch{key: key, runsAlone: letter.LostTurns > 0}
}

// endWatch follows the other writes of a turn. w may be nil.
func (h *host) endWatch(w *watch) {
	if w == nil {
		return
	}
	h.draft.put(watchRow+w.key, "")
	if w.leave != nil {
		h.draft.afterCommit(w.leave)
	}
}

// beginWatch commits the mark of a watched turn. It returns an error if the host ends first.
func (a *activation) beginWatch(mark string) error {
	h, w := a.host, a.turn.watch
	if w == nil {
		return nil
	}
	if w.runsAlone {
		select {
		case h.service.loneTurn <- struct{}{}:
			alone, leave := context.WithCancel(h.running)
			context.AfterFunc(alone, func() { <-h.service.loneTurn })
			w.leave = leave
		case <-time.After(h.service.Patience / 2): // a turn that hangs must not hold up the others
		case <-h.running.Done():
		}
	}
	h.mu.Lock()
	h.draft.beginWrites()
	h.draft.put(watchRow+w.key, mark)
	h.mu.Unlock()
	return a.awaitCommit()
}
