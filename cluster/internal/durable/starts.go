package durable

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// If a grain cannot start, none of its letters is to blame, and they must keep their order. So they
// stay at their places in the queue, and the grain pauses. Only the first letter gets the failure,
// which the status shows. The host's lock is held in all methods of this file.

// A host reports up to failedStartsMax grains whose calls have failed with their start. It forgets
// each when it starts, or has had no call for failedStartAge.
const failedStartsMax, failedStartAge = 3, time.Minute

type failedStart struct {
	cause  string
	lastAt time.Time
}

// onFailedStart fails the calls of a grain, and pauses its letters. Otherwise that work would start
// the grain again at once.
func (h *host) onFailedStart(g *grain, cause string) {
	if len(g.calls) > 0 {
		h.recordFailedStart(g.Name, cause)
	}
	cause = "the grain fails to start: " + cause
	for _, c := range g.calls {
		h.pending.BeginWrites()
		h.finishCall(c, &wire.Outcome{Failure: cause}, false)
	}
	g.calls = nil
	h.failFirstLetter(g, cause)
	h.release(g)
}

// onStarted follows a start after which the grain can work.
func (h *host) onStarted(g *grain) {
	delete(h.failedStarts, g.Name)
	h.resumeLetters(g)
}

// failFirstLetter pauses the letters of a grain, unless they pause already.
func (h *host) failFirstLetter(g *grain, cause string) {
	if key, letter := h.firstLetter(g); letter != nil && g.pause == nil {
		h.pending.BeginWrites()
		h.pauseLetters(g, h.countFailure(letter, cause))
		h.pending.PutLetter(key, letter)
	}
}

func (h *host) pauseLetters(g *grain, pause time.Duration) {
	g.pause = time.AfterFunc(pause, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.resumeLetters(g)
	})
}

// resumeLetters ends the pause of a grain, if it has one.
func (h *host) resumeLetters(g *grain) {
	if g.pause != nil {
		g.pause.Stop()
		g.pause = nil
		h.lineUp(g)
		h.pending.Wake()
	}
}

// recordFailedStart keeps the first cause, because each change of a report costs a command.
func (h *host) recordFailedStart(of store.Name, cause string) {
	if known, ok := h.failedStarts[of]; ok {
		h.failedStarts[of] = failedStart{known.cause, time.Now()}
	} else if len(h.failedStarts) < failedStartsMax {
		h.failedStarts[of] = failedStart{cause, time.Now()}
	}
}

func (h *host) startProblems() (problems []string) {
	maps.DeleteFunc(h.failedStarts, func(_ store.Name, f failedStart) bool {
		return time.Since(f.lastAt) > failedStartAge
	})
	for n, f := range h.failedStarts {
		problems = append(problems, fmt.Sprintf(
			"the durable grain %q of kind %q fails to start: %s",
			shorten(n.Identity), n.Kind, f.cause))
	}
	slices.Sort(problems)
	return problems
}
