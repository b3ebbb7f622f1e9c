package main

import (
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/internal/harness/proctest"
)

// largeLoads are for the grains of largeKind. A negative amount stops the grain, so that each call
// has to read its state.
var largeLoads = []load{
	{"10 KB: writes, 64 callers", 64, ratedGrains, 1},
	{"10 KB: reads, 64 callers", 64, ratedGrains, 0},
	{"10 KB: writes to inactive grains, 64 callers", 64, ratedGrains, -1},
}

const statesTurn = 300 * time.Millisecond

// foundings is how often the clusters are founded anew. Two clusters of the same build can differ
// by 15 % for as long as they run.
const foundings = 5

// A comparison has the figures of one load, from the rounds of all foundings: the rates of the
// first contender, and the ratios between contenders.
type comparison struct{ callsPerSecond, secondToFirst, firstToThird []float64 }

// compareStates compares a cluster that keeps its states in memory with one that keeps them on
// disk. If build is not empty, a third cluster runs that program. A ratio is the median of the
// rounds' own ratios.
func compareStates(t proctest.T, build string) {
	templates := []settings{{}, {StatesOnDisk: true}}
	if build != "" {
		templates = append(templates, settings{Build: build})
	}
	loads := slices.Concat(comparedLoads, largeLoads)
	results := map[load]*comparison{}
	for _, l := range loads {
		results[l] = &comparison{}
	}
	for range foundings {
		var contenders []*contender
		for _, s := range templates {
			s.Partitions = *partitions
			contenders = append(contenders, found(t, s))
		}
		time.Sleep(spreadTime)
		takeTurns(results, contenders, durableKind, comparedLoads)
		// The other build may lack this kind.
		takeTurns(results, contenders[:2], largeKind, largeLoads)
		for _, c := range contenders {
			c.stop()
		}
	}
	fmt.Println("| | calls per second in memory | on disk / in memory | " +
		"in memory / the other build |\n|---|---:|---:|---:|")
	for _, l := range loads {
		c := results[l]
		fmt.Printf("| %s | %s | %.2f |",
			l.name, grouped(int(measure.Median(c.callsPerSecond))), measure.Median(c.secondToFirst))
		if len(c.firstToThird) > 0 {
			fmt.Printf(" %.2f", measure.Median(c.firstToThird))
		}
		fmt.Println(" |")
	}
}

// takeTurns lets the contenders take turns at each load, and adds their figures to the results.
func takeTurns(results map[load]*comparison, contenders []*contender, kind string, loads []load) {
	for _, c := range contenders {
		c.startGrains(kind)
	}
	for _, l := range loads {
		taken := make([]turns, len(contenders))
		for round := range 1 + *rounds {
			for k := range contenders {
				k = (k + round) % len(contenders)
				contenders[k].takeTurn(&taken[k], kind, l, statesTurn)
			}
		}
		c := results[l]
		c.callsPerSecond = append(c.callsPerSecond, taken[0].callsPerSecond[1:]...)
		c.secondToFirst = append(c.secondToFirst, taken[1].ratiosTo(taken[0])...)
		if len(contenders) > 2 {
			c.firstToThird = append(c.firstToThird, taken[0].ratiosTo(taken[2])...)
		}
	}
}

// ratiosTo divides the rates round by round. It leaves out the first round, which warms up.
func (t turns) ratiosTo(other turns) (ratios []float64) {
	for round := 1; round < len(t.callsPerSecond); round++ {
		ratios = append(ratios, t.callsPerSecond[round]/other.callsPerSecond[round])
	}
	return ratios
}
