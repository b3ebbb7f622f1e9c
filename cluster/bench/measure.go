//go:build unix

package main

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/platform/parallel"
)

const (
	callers = 64
	turn    = 100 * time.Millisecond
	// busyGrains each have a caller, and need busyTime for a request.
	busyGrains, busyTime = 200, 20 * time.Millisecond
)

// firstCall returns the mean time of calls to new grains, one after the other.
func (c *contender) firstCall(round int) time.Duration {
	calls, began := 0, time.Now()
	for ; time.Since(began) < turn/4; calls++ {
		servicetest.Must(c.call(fmt.Sprint("first-", round, "-", calls), 0))
	}
	return time.Since(began) / time.Duration(calls)
}

// evenGrains activates 100 grains in each process, so that both contenders have equally many local
// calls.
func (c *contender) evenGrains() (grains []string) {
	for i, counts := 0, map[int]int{}; len(grains) < 300; i++ {
		name := fmt.Sprint("rate-", i)
		if port := servicetest.Must(c.call(name, 0)); counts[port] < 100 {
			counts[port]++
			grains = append(grains, name)
		}
	}
	return grains
}

// rate returns the calls per second to active grains.
func (c *contender) rate(grains []string) float64 {
	_, perSecond := measure.Repeat(callers, turn, func(number int) {
		servicetest.Must(c.call(grains[number%len(grains)], 0))
	})
	return perSecond
}

// populate activates grains, and returns the largest deviation of a process from an even share.
func (c *contender) populate(grains int) float64 {
	var mu sync.Mutex
	counts := map[int]int{}
	parallel.Each(grains, callers, func(i int) {
		port := servicetest.Must(c.call(fmt.Sprint("user-", i), 0))
		mu.Lock()
		defer mu.Unlock()
		counts[port]++
	})
	all, share := slices.Collect(maps.Values(counts)), float64(grains)/3
	return max(float64(slices.Max(all))-share, share-float64(slices.Min(all))) / share
}

func (c *contender) underLoad(change func()) measure.Impact {
	call := func(grain int) error {
		_, err := c.call(fmt.Sprint("busy-", grain), busyTime)
		return err
	}
	return measure.Load{Grains: busyGrains, Call: call}.During(change)
}
