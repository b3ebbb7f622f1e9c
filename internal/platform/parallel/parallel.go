// Package parallel runs an operation for many groups, a limited number at a time.
package parallel

import (
	"sync"
	"sync/atomic"
)

// Each calls f with 0 to count-1, on at most atOnce goroutines, and waits for all calls.
func Each(count, atOnce int, f func(k int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(count, atOnce) {
		workers.Go(func() {
			for k := int(next.Add(1)) - 1; k < count; k = int(next.Add(1)) - 1 {
				f(k)
			}
		})
	}
	workers.Wait()
}
