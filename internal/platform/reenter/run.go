package reenter

import (
	"time"

	"example.com/raftactor/internal/platform/async"
)

// The messages of streams take precedence over the messages in the actor's mailbox, and could
// starve it. An uninterrupted series of stream messages, called a run, therefore ends after
// runTimeMax. It also ends after runTurnsMax messages, because Proto.Actor's dispatcher would yield
// to all other goroutines after 300.
const (
	runTimeMax  = 250 * time.Microsecond
	runTurnsMax = 256
)

// A run counts the messages that all streams of an instance have delivered since the mailbox last
// had a chance to deliver. All streams pause together, because otherwise one stream would fill the
// pause of a different one. Only the actor's turns use it.
type run struct {
	// busy is the time spent in turns, up to countedUntil.
	busy         time.Duration
	countedUntil time.Time
	turns        int
	// isPaused is set from the end of a run to the start of the next. paused are the streams that
	// wait for that.
	isPaused bool
	paused   []*Stream
}

// begin resumes the counting after a period without turns, which does not count as busy.
func (r *run) begin() { r.countedUntil = time.Now() }

// count records a turn, and reports whether it is the last turn of the run.
func (r *run) count() bool {
	now := time.Now()
	r.busy, r.countedUntil, r.turns = r.busy+now.Sub(r.countedUntil), now, r.turns+1
	return r.turns >= runTurnsMax || r.busy >= runTimeMax
}

// pauseRun pauses the streams, so that the mailbox can deliver its messages.
func (i *Instance) pauseRun() {
	i.run.isPaused = true
	w := i.await(i.resumeRun)
	go func() {
		if i.life.Err() == nil {
			w.complete()
		}
	}()
}

func (i *Instance) resumeRun() {
	async.GrowStack()
	paused := i.run.paused
	i.run = run{countedUntil: time.Now()}
	for k := range paused { // the first stream ended the last run, so it goes last
		paused[(k+1)%len(paused)].continueRun()
	}
}
