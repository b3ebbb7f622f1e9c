package main

import (
	"runtime"
	"syscall"
	"time"
)

// A cost is what some work has used. The times are in nanoseconds.
type cost struct{ cpu, wall, allocations, bytes float64 }

// A sample is the result of a turn.
type sample struct {
	// cost is the mean of the turn's operations.
	cost
	// longestCommand is zero unless commands have run beside the load.
	longestCommand time.Duration
}

// A meter measures turns. It belongs to the goroutine that runs the loads.
type meter struct {
	// excluded is the cost of the calls of untimed in the current turn.
	excluded       cost
	isExcluding    bool
	longestCommand time.Duration
}

// sample measures a turn with n operations.
func (m *meter) sample(l load, n int) sample {
	*m = meter{}
	total := costOf(func() { l(n) }).plus(-1, m.excluded)
	return sample{cost{}.plus(1/float64(n), total), m.longestCommand}
}

// untimed runs a part of a load that does not count.
func (m *meter) untimed(f func()) {
	if m.isExcluding {
		f()
		return
	}
	m.isExcluding = true
	m.excluded = m.excluded.plus(1, costOf(f))
	m.isExcluding = false
}

// plus returns the sum of c and a multiple of another cost.
func (c cost) plus(factor float64, other cost) cost {
	return cost{
		c.cpu + factor*other.cpu, c.wall + factor*other.wall,
		c.allocations + factor*other.allocations, c.bytes + factor*other.bytes,
	}
}

func costOf(f func()) cost {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	cpuBefore, began := cpuTime(), time.Now()
	f()
	wall, cpu := time.Since(began), cpuTime()-cpuBefore
	runtime.ReadMemStats(&after)
	return cost{
		float64(cpu), float64(wall),
		float64(after.Mallocs - before.Mallocs), float64(after.TotalAlloc - before.TotalAlloc),
	}
}

// cpuTime includes the child processes that have ended.
func cpuTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		check(syscall.Getrusage(who, &usage))
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}
