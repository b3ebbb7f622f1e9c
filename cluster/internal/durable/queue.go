package durable

import (
	"strings"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// The queue has the reminders and the accepted mail of a partition, in the order of their times. A
// letter leaves it in the batch that has the effects of its turn, so it has those effects once. If
// the turn is discarded, the letter returns with a later time, and holds up no other one.

const (
	// busyGrainsMax limits the grains that work on letters, so that calls get their share of the
	// processors. It counts grains instead of letters, because one slow grain may have many.
	busyGrainsMax = 64
	// dispatchedMax limits the letters that are given to grains while the lock is held.
	dispatchedMax = 1024
	// The pause after a failure doubles from retryPauseMin to retryPauseMax.
	retryPauseMin, retryPauseMax = time.Second, time.Minute
	// idlePause limits the time for which a host sleeps.
	idlePause = time.Minute
)

// queue is what a host knows of the queue besides its rows. The host's lock guards it, and is held
// in all methods of this file.
type queue struct {
	// dispatched is the key of the last letter that was given to its grain. New ones come after it.
	dispatched string
	busyGrains int
	// paused are the grains whose letters wait until the commits have caught up.
	paused []*grain
}

func dueTimeIn(key string) uint64 { return numberIn(strings.TrimPrefix(key, queueRow)) }

// stamp returns the time, but a later one than ever before in this partition.
func (h *host) stamp() uint64 {
	last := max(numberIn(h.draft.get(stampRow)), dueTimeIn(h.queue.dispatched))
	stamp := max(h.clock.now(), last+1)
	h.draft.put(stampRow, number(stamp))
	return stamp
}

// enqueue adds a letter that is due after a time.
func (h *host) enqueue(letter *wire.Letter, after time.Duration) {
	to := name{letter.Kind, letter.Identity}.key() + letter.Reminder
	key := queueRow + number(h.stamp()+uint64(max(after, 0))) + to
	for h.draft.get(key) != "" { // another message of this grain is tried again at that time
		key = queueRow + number(dueTimeIn(key)+1) + to
	}
	h.draft.put(key, mustEncode(letter))
	if letter.Reminder != "" {
		h.draft.put(reminderRow+to, key)
	}
	if letter.Failure != nil {
		h.draft.put(failureRow+number(letter.Failure.Number), key)
	}
}

// letterAt returns nil if the queue has no such key.
func (h *host) letterAt(key string) *wire.Letter {
	row := h.draft.get(key)
	if row == "" {
		return nil
	}
	letter := &wire.Letter{}
	mustDecode(row, letter)
	return letter
}

// dequeue removes the letter with a key, and returns it, or nil if there is none.
func (h *host) dequeue(key string) *wire.Letter {
	letter := h.letterAt(key)
	if letter == nil {
		return nil
	}
	h.draft.put(key, "")
	if letter.Reminder != "" {
		h.draft.put(reminderRow+key[len(queueRow)+numberBytes:], "")
	}
	if letter.Failure != nil {
		h.draft.put(failureRow+number(letter.Failure.Number), "")
	}
	return letter
}

func (h *host) cancelReminder(of name, reminder string) {
	h.dequeue(h.draft.get(reminderRow + of.key() + reminder))
}

func (h *host) remindersOf(of name) (reminders []string) {
	prefix := reminderRow + of.key()
	h.draft.scan(prefix, "", func(key, _ string) bool {
		reminders = append(reminders, key[len(prefix):])
		return true
	})
	return reminders
}

// retryLater moves a letter whose turn was discarded.
func (h *host) retryLater(key, cause string) {
	letter := h.dequeue(key)
	if letter == nil { // it was dropped before the grain failed to start
		return
	}
	if letter.Failure == nil {
		letter.Failure = &wire.Failure{Number: h.stamp()}
	}
	pause := min(retryPauseMin<<min(letter.Failure.Count, 10), retryPauseMax)
	letter.Failure.Count++
	letter.Failure.Cause = cause
	h.enqueue(letter, pause)
}

func (h *host) onDrop(drop *wire.Drop, by requester) {
	key := h.draft.get(failureRow + number(drop.Number))
	for _, t := range h.turns {
		if key != "" && t.key == key {
			h.reply(by, &wire.Outcome{Failure: "it is being tried again just now"}, false)
			return
		}
	}
	h.draft.beginWrites()
	if h.dequeue(key) == nil {
		h.reply(by, &wire.Outcome{Failure: "it has succeeded, or was dropped before"}, false)
		return
	}
	h.reply(by, &wire.Outcome{}, true)
}

// dispatch gives the letters that are due to their grains. It returns the time until it has more to
// do, unless the host is woken.
func (h *host) dispatch() (pause time.Duration) {
	now, count := h.clock.now(), 0
	pause = idlePause
	h.draft.scan(queueRow, h.queue.dispatched+"\x00", func(key, _ string) bool {
		switch due := dueTimeIn(key); {
		case due > now:
			pause = time.Duration(min(due-now, uint64(idlePause)))
			return false
		case h.queue.busyGrains >= busyGrainsMax:
			return false
		case count == dispatchedMax:
			pause = 0
			return false
		}
		count++
		h.queue.dispatched = key
		g := h.grain(nameIn(key[len(queueRow)+numberBytes:]))
		if len(g.letters) == 0 {
			h.queue.busyGrains++
		}
		g.letters = append(g.letters, key)
		h.schedule(g)
		return true
	})
	return pause
}

// finishLetter removes the first letter of a grain from its work.
func (h *host) finishLetter(g *grain) {
	if g.letters = g.letters[1:]; len(g.letters) == 0 {
		g.letters = nil
		h.queue.busyGrains--
		h.draft.wake()
	}
}

// resumeLetters follows a commit.
func (h *host) resumeLetters() {
	if h.draft.isBacklogged() {
		return
	}
	paused := h.queue.paused
	h.queue.paused = nil
	for _, g := range paused {
		g.isPaused = false
		h.schedule(g)
	}
}
