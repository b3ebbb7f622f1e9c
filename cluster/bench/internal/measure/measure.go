// Package measure has the ways of measuring that both benchmarks of a cluster share.
package measure

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// An Impact is the effect of a change on the callers of busy grains.
type Impact struct {
	Calls, Failed int
	// Longest is the time of the slowest call. Outage is the time from the beginning of the change
	// until all grains have answered a call from after its end.
	Longest, Outage time.Duration
}

// A Load gives each of some grains a caller.
type Load struct {
	Grains int
	Call   func(grain int) error
	// Pause follows each call. After a failure, it is at least a millisecond.
	Pause time.Duration
}

// During makes a change under the load.
func (l Load) During(change func()) (result Impact) {
	var mu sync.Mutex // guards result
	var began, ended atomic.Pointer[time.Time]
	var callers sync.WaitGroup
	for grain := range l.Grains {
		callers.Go(func() {
			for hasAnswered := false; !hasAnswered; {
				sent, end, pause := time.Now(), ended.Load(), l.Pause
				err := l.Call(grain)
				hasAnswered = err == nil && end != nil
				mu.Lock()
				result.Calls++
				result.Longest = max(result.Longest, time.Since(sent))
				if hasAnswered {
					result.Outage = time.Since(*began.Load())
				} else if err != nil {
					result.Failed++
					pause = max(pause, time.Millisecond)
				}
				mu.Unlock()
				time.Sleep(pause)
			}
		})
	}
	time.Sleep(500 * time.Millisecond)
	began.Store(new(time.Now()))
	change()
	ended.Store(new(time.Now()))
	callers.Wait()
	return result
}

// Repeat lets some callers repeat a call for a time. It numbers the calls from 1, and returns their
// count and their rate.
func Repeat(callers int, duration time.Duration, call func(number int)) (count, perSecond float64) {
	var calls atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for range callers {
		all.Go(func() {
			for time.Since(began) < duration {
				call(int(calls.Add(1)))
			}
		})
	}
	all.Wait()
	count = float64(calls.Load())
	return count, count / time.Since(began).Seconds()
}

// Median returns the middle one of some values, or the larger of the two middle ones.
func Median[T cmp.Ordered](values []T) T {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
