package durable

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// If a grain cannot start, none of its letters is at fault, and they must keep their order. So they
// stay in place in the queue, and the grain pauses. The failure is recorded only in the first
// letter, which the status shows. The leader's lock is held in all methods of this file.

// A leader reports up to failedStartsMax grains whose calls failed because the grain could not
// start. It forgets a grain when it starts, or after failedStartAge without a call.
const failedStartsMax, failedStartAge = 3, time.Minute

type failedStart struct {
	cause  string
	lastAt time.Time
}

// onFailedStart fails the calls of a grain, and pauses its letters. Otherwise that work would start
// the grain again at once.
func (pl *partitionLeader) onFailedStart(g *grain, cause string) {
	if len(g.calls) > 0 {
		pl.recordFailedStart(g.Name, cause)
	}
	cause = "the grain fails to start: " + cause
	for _, c := range g.calls {
		pl.pending.BeginWrites()
		pl.finishCall(c, &wire.Outcome{Failure: cause}, false)
	}
	g.calls = nil
	pl.failFirstLetter(g, cause)
	pl.release(g)
}

// onStarted clears a grain's start failure and its pause after a successful start.
func (pl *partitionLeader) onStarted(g *grain) {
	delete(pl.failedStarts, g.Name)
	pl.resumeLetters(g)
}

// failFirstLetter records a failure in a grain's first letter, and pauses its letters. It does
// nothing if they are already paused.
func (pl *partitionLeader) failFirstLetter(g *grain, cause string) {
	if key, letter := pl.firstLetter(g); letter != nil && g.pause == nil {
		pl.pending.BeginWrites()
		pl.pauseLetters(g, pl.countFailure(letter, cause))
		pl.pending.PutLetter(key, letter)
	}
}

func (pl *partitionLeader) pauseLetters(g *grain, pause time.Duration) {
	g.pause = time.AfterFunc(pause, func() {
		pl.mu.Lock()
		defer pl.mu.Unlock()
		pl.resumeLetters(g)
	})
}

// resumeLetters ends the pause of a grain, if it has one.
func (pl *partitionLeader) resumeLetters(g *grain) {
	if g.pause != nil {
		g.pause.Stop()
		g.pause = nil
		pl.lineUp(g)
		pl.pending.Wake()
	}
}

// recordFailedStart records a failed start for the report. It keeps the grain's first cause,
// because each change of the report costs a Raft command.
func (pl *partitionLeader) recordFailedStart(of store.Name, cause string) {
	if known, ok := pl.failedStarts[of]; ok {
		pl.failedStarts[of] = failedStart{known.cause, time.Now()}
	} else if len(pl.failedStarts) < failedStartsMax {
		pl.failedStarts[of] = failedStart{cause, time.Now()}
	}
}

func (pl *partitionLeader) startProblems() (problems []string) {
	maps.DeleteFunc(pl.failedStarts, func(_ store.Name, f failedStart) bool {
		return time.Since(f.lastAt) > failedStartAge
	})
	for n, f := range pl.failedStarts {
		problems = append(problems, fmt.Sprintf(
			"the durable grain %q of kind %q fails to start: %s",
			shorten(n.Identity), n.Kind, f.cause))
	}
	slices.Sort(problems)
	return problems
}
