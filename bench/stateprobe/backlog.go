package main

import (
	"errors"
	"sync"
	"time"
)

// Commands for half a second wait in a backlog, which is longer than a slow sync takes.
const (
	backlogCommands = 250
	backlogPace     = 2 * time.Millisecond
)

// A backlog measures for how long the applier is held, without the time of the disk. Each command
// sleeps in the apply function, and another is proposed for it. So committed commands always wait,
// and the gap between two sleeps is the time in which the applier has done something else.
type backlog struct {
	mu      sync.Mutex
	next    func()        // proposes a command; nil while there is no backlog. Guarded by mu
	woke    time.Time     // the end of the last sleep. Guarded by mu
	longest time.Duration // of the gaps. Guarded by mu
}

// pace is called by the apply function.
func (b *backlog) pace() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		return
	}
	b.longest = max(b.longest, time.Since(b.woke))
	b.next()
	time.Sleep(backlogPace)
	b.woke = time.Now()
}

// longestGap returns the longest gap during an operation. write proposes a paced command.
func (b *backlog) longestGap(write, operation func() error) (time.Duration, error) {
	var writers sync.WaitGroup
	var failure error
	var failed, began sync.Once
	flowing := make(chan struct{})
	next := func() {
		writers.Go(func() {
			if err := write(); err != nil {
				failed.Do(func() { failure = err })
			}
			began.Do(func() { close(flowing) })
		})
	}
	b.reset(next)
	for range backlogCommands {
		next()
	}
	<-flowing
	time.Sleep(50 * backlogPace) // until all are committed
	b.reset(next)
	err := operation()
	time.Sleep(2 * backlogPace) // until the last gap has ended
	longest := b.reset(nil)
	writers.Wait()
	return longest, errors.Join(err, failure)
}

// reset begins a new measurement, and returns the result of the last one.
func (b *backlog) reset(next func()) (longest time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	longest = b.longest
	b.next, b.woke, b.longest = next, time.Now(), 0
	return longest
}
