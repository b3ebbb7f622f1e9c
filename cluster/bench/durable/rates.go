package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/platform/parallel"
)

// A load is a number of callers, which take turns at some grains.
type load struct {
	name            string
	callers, grains int
	// amount is zero for reads.
	amount int64
}

const ratedGrains = 1000

var (
	oneWriter       = load{"writes, 1 caller", 1, ratedGrains, 1}
	someWriters     = load{"writes, 64 callers", 64, ratedGrains, 1}
	manyWriters     = load{"writes, 1,024 callers", 1024, ratedGrains, 1}
	writersOfAGrain = load{"writes, 64 callers of one grain", 64, 1, 1}
	someReaders     = load{"reads, 64 callers", 64, ratedGrains, 0}
	manyReaders     = load{"reads, 1,024 callers", 1024, ratedGrains, 0}

	comparedLoads = []load{
		oneWriter, someWriters, manyWriters, writersOfAGrain, someReaders, manyReaders,
	}
	partitionedLoads = []load{someWriters, manyWriters, someReaders}
)

// With these lengths of a turn, all rates together take less than three minutes.
const comparedTurn, partitionedTurn = 700 * time.Millisecond, 500 * time.Millisecond

// spreadTime lets the balancer move the leaders of a new cluster.
const spreadTime = 3 * time.Second

// turns has the figures of one contender under one load, one for each turn.
type turns struct{ callsPerSecond, cpuMicroseconds []float64 }

// medians leaves out the first turn, which warms up.
func (t *turns) medians() (callsPerSecond, cpuMicroseconds float64) {
	return measure.Median(t.callsPerSecond[1:]), measure.Median(t.cpuMicroseconds[1:])
}

func ratedGrain(k int) string { return "rate-" + strconv.Itoa(k) }

// startGrains keeps the starts out of the turns, in which a slow load reaches only some grains.
func (c *contender) startGrains(kind string) {
	const callers = 64
	parallel.Each(ratedGrains, callers, func(k int) {
		servicetest.Must(c.call(kind, ratedGrain(k), 0))
	})
}

// takeTurn runs a load for a time, and adds its figures to t.
func (c *contender) takeTurn(t *turns, kind string, l load, duration time.Duration) {
	cpuBefore := usedCPU()
	count, perSecond := measure.Repeat(l.callers, duration, func(number int) {
		servicetest.Must(c.call(kind, ratedGrain(number%l.grains), l.amount))
	})
	t.callsPerSecond = append(t.callsPerSecond, perSecond)
	cpu := usedCPU() - cpuBefore
	t.cpuMicroseconds = append(t.cpuMicroseconds, float64(cpu.Microseconds())/count)
}

// compareRates has the contenders take turns, so that a change of the machine's load hits both.
func compareRates(c *contender) {
	fmt.Println("| | durable: calls per second | with a lease | ratio | " +
		"durable: µs of CPU for a call | with a lease |\n|---|---:|---:|---:|---:|---:|")
	c.startGrains(durableKind)
	c.startGrains(leasedKind)
	for _, l := range comparedLoads {
		if l.amount != 0 && c.template.Postgres == "" {
			continue
		}
		var durable, leased turns
		for range 1 + *rounds {
			c.takeTurn(&durable, durableKind, l, comparedTurn)
			c.takeTurn(&leased, leasedKind, l, comparedTurn)
		}
		ours, ourCPU := durable.medians()
		theirs, theirCPU := leased.medians()
		fmt.Printf("| %s | %s | %s | %.2f | %s | %s |\n", l.name, grouped(int(ours)),
			grouped(int(theirs)), ours/theirs, grouped(int(ourCPU)), grouped(int(theirCPU)))
	}
}

// comparePartitions runs one cluster after the other, so that the cost of an idle one does not
// count for another.
func comparePartitions(t proctest.T, counts []int) {
	fmt.Print("\n| partitions |")
	for _, l := range partitionedLoads {
		fmt.Printf(" %s: per second; µs of CPU |", l.name)
	}
	fmt.Println(" MB in a process without grains |\n|---:|" +
		strings.Repeat("---:|", len(partitionedLoads)+1))
	for _, count := range counts {
		c := found(t, settings{Partitions: count})
		time.Sleep(spreadTime)
		emptyBytes := c.residentBytes()
		c.startGrains(durableKind)
		fmt.Printf("| %d |", count)
		for _, l := range partitionedLoads {
			var taken turns
			for range 1 + *rounds {
				c.takeTurn(&taken, durableKind, l, partitionedTurn)
			}
			rate, cpu := taken.medians()
			fmt.Printf(" %s; %.0f |", grouped(int(rate)), cpu)
		}
		fmt.Printf(" %.0f |\n", float64(emptyBytes)/1e6)
		c.stop()
	}
}

// residentBytes returns the average memory of a member's process.
func (c *contender) residentBytes() (bytes int) {
	for _, h := range c.Hosts {
		bytes += costOf(h.PID).residentBytes
	}
	return bytes / len(c.Hosts)
}
