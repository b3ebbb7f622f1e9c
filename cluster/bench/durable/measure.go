package main

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// An impact is the effect of a change on the callers of 64 durable grains, which write.
type impact struct {
	calls, failed int
	// longest is the time of the slowest call. outage is the time from the beginning of the change
	// until all grains have answered a call from after its end.
	longest, outage time.Duration
}

func (f *fleet) underLoad(change func()) (result impact) {
	const grains, pause = 64, 10 * time.Millisecond
	var mu sync.Mutex // guards result
	var began, ended atomic.Pointer[time.Time]
	var callers sync.WaitGroup
	callers.Go(func() {
		inParallel(grains, func(k int) {
			for hasAnswered := false; !hasAnswered; time.Sleep(pause) {
				sent, end := time.Now(), ended.Load()
				_, err := f.call(durableKind, fmt.Sprint("busy-", k), 1)
				mu.Lock()
				result.calls++
				result.longest = max(result.longest, time.Since(sent))
				if hasAnswered = err == nil && end != nil; hasAnswered {
					result.outage = time.Since(*began.Load())
				} else if err != nil {
					result.failed++
				}
				mu.Unlock()
			}
		})
	})
	time.Sleep(500 * time.Millisecond)
	began.Store(new(time.Now()))
	change()
	ended.Store(new(time.Now()))
	callers.Wait()
	return result
}

func inParallel(count int, run func(int)) {
	var all sync.WaitGroup
	for k := range count {
		all.Go(func() { run(k) })
	}
	all.Wait()
}
