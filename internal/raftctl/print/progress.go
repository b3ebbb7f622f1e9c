package print

import (
	"strings"
	"sync"
	"time"
)

// waitNotePause is the time between two notes on why a command is still waiting.
const waitNotePause = 15 * time.Second

// progressPause is the minimum time between two reports of progress.
const progressPause = time.Second

// Progress returns a function to call after each finished group, which is safe for concurrent use.
// A command that takes less than progressPause reports nothing.
func (p *Printer) Progress(activity string, total int) (step func()) {
	var mu sync.Mutex // guards the following
	done, reported, hasReported := 0, time.Now(), false
	return func() {
		mu.Lock()
		defer mu.Unlock()
		if done++; time.Since(reported) >= progressPause || done == total && hasReported {
			reported, hasReported = time.Now(), true
			p.Note("%s: %d of %s", activity, done, Count(total, "group"))
		}
	}
}

// WaitNotes returns a function that takes the reason why a command is still waiting, and prints it
// at most once per waitNotePause.
func (p *Printer) WaitNotes() func(reason error) {
	noted := time.Now()
	return func(reason error) {
		if time.Since(noted) >= waitNotePause {
			noted = time.Now()
			first, _, _ := strings.Cut(reason.Error(), "\n")
			p.Note("still waiting: %s", first)
		}
	}
}
