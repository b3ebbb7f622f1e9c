package main

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	callers = 64
	turn    = 100 * time.Millisecond
	// busyGrains each have a caller, and need busyTime for a request.
	busyGrains, busyTime = 200, 20 * time.Millisecond
)

// firstCall returns the mean time of calls to new grains, one after the other.
func (f *fleet) firstCall(round int) time.Duration {
	calls, began := 0, time.Now()
	for ; time.Since(began) < turn/4; calls++ {
		must(f.call(fmt.Sprint("first-", round, "-", calls), 0))
	}
	return time.Since(began) / time.Duration(calls)
}

// evenGrains activates 100 grains in each process, so that both contenders have equally many local
// calls.
func (f *fleet) evenGrains() (grains []string) {
	for i, counts := 0, map[int]int{}; len(grains) < 300; i++ {
		name := fmt.Sprint("rate-", i)
		if port := must(f.call(name, 0)); counts[port] < 100 {
			counts[port]++
			grains = append(grains, name)
		}
	}
	return grains
}

// rate returns the calls per second to active grains.
func (f *fleet) rate(grains []string) float64 {
	var calls atomic.Int64
	began := time.Now()
	inParallel(callers, func(int) {
		for time.Since(began) < turn {
			must(f.call(grains[int(calls.Add(1))%len(grains)], 0))
		}
	})
	return float64(calls.Load()) / time.Since(began).Seconds()
}

// populate activates grains, and returns the largest deviation of a process from an even share.
func (f *fleet) populate(grains int) float64 {
	var mu sync.Mutex
	counts := map[int]int{}
	inParallel(callers, func(caller int) {
		for i := caller; i < grains; i += callers {
			port := must(f.call(fmt.Sprint("user-", i), 0))
			mu.Lock()
			counts[port]++
			mu.Unlock()
		}
	})
	all, share := slices.Collect(maps.Values(counts)), float64(grains)/3
	return max(float64(slices.Max(all))-share, share-float64(slices.Min(all))) / share
}

// An impact is the effect of a change on the callers of busy grains.
type impact struct {
	requests, failed int
	// longest is the time of the slowest request. outage is the time from the change until all
	// grains have answered a later request.
	longest, outage time.Duration
}

func (f *fleet) underLoad(change func()) (result impact) {
	var mu sync.Mutex // guards result
	var began, ended atomic.Pointer[time.Time]
	var load sync.WaitGroup
	load.Go(func() {
		inParallel(busyGrains, func(i int) {
			for hasAnswered := false; !hasAnswered; {
				sent, end := time.Now(), ended.Load()
				_, err := f.call(fmt.Sprint("busy-", i), busyTime)
				mu.Lock()
				result.requests++
				result.longest = max(result.longest, time.Since(sent))
				if hasAnswered = err == nil && end != nil; hasAnswered {
					result.outage = time.Since(*began.Load())
				} else if err != nil {
					result.failed++
				}
				mu.Unlock()
				if err != nil {
					time.Sleep(time.Millisecond)
				}
			}
		})
	})
	time.Sleep(500 * time.Millisecond)
	began.Store(new(time.Now()))
	change()
	ended.Store(new(time.Now()))
	load.Wait()
	return result
}

func inParallel(count int, run func(int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { run(i) })
	}
	all.Wait()
}
