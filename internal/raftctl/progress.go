package raftctl

import (
	"sync"
	"time"
)

// progressPause is the minimum time between two reports of progress.
const progressPause = time.Second

// progress returns a function to call after each finished group, which is safe for concurrent use.
// A command that takes less than progressPause reports nothing.
func (p *printer) progress(activity string, total int) (step func()) {
	var mu sync.Mutex // guards the following
	done, reported, hasReported := 0, time.Now(), false
	return func() {
		mu.Lock()
		defer mu.Unlock()
		if done++; time.Since(reported) >= progressPause || done == total && hasReported {
			reported, hasReported = time.Now(), true
			p.note("%s: %d of %s", activity, done, count(total, "group"))
		}
	}
}
