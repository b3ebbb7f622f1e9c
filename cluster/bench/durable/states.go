package main

import (
	"fmt"
	"slices"
	"time"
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
// first fleet, and the ratios between fleets.
type comparison struct{ callsPerSecond, secondToFirst, firstToThird []float64 }

// compareStates compares a cluster that keeps its states in memory with one that keeps them on
// disk. If build is not empty, a third cluster runs that program. A ratio is the median of the
// rounds' own ratios.
func compareStates(dir, build string) {
	contenders := []settings{{}, {StatesOnDisk: true}}
	if build != "" {
		contenders = append(contenders, settings{Build: build})
	}
	loads := slices.Concat(comparedLoads, largeLoads)
	results := map[load]*comparison{}
	for _, l := range loads {
		results[l] = &comparison{}
	}
	for range foundings {
		var fleets []*fleet
		for _, s := range contenders {
			s.Dir, s.Partitions = dir, *partitions
			fleets = append(fleets, startFleet(s))
		}
		time.Sleep(spreadTime)
		compareFleets(results, fleets, durableKind, comparedLoads)
		// The other build may lack this kind.
		compareFleets(results, fleets[:2], largeKind, largeLoads)
		for _, f := range fleets {
			f.stop()
		}
	}
	fmt.Println("| | calls per second in memory | on disk / in memory | " +
		"in memory / the other build |\n|---|---:|---:|---:|")
	for _, l := range loads {
		c := results[l]
		fmt.Printf("| %s | %s | %.2f |",
			l.name, grouped(int(median(c.callsPerSecond))), median(c.secondToFirst))
		if len(c.firstToThird) > 0 {
			fmt.Printf(" %.2f", median(c.firstToThird))
		}
		fmt.Println(" |")
	}
}

// compareFleets lets the fleets take turns at each load, and adds their figures to the results.
func compareFleets(results map[load]*comparison, fleets []*fleet, kind string, loads []load) {
	for _, f := range fleets {
		f.startGrains(kind)
	}
	for _, l := range loads {
		taken := make([]turns, len(fleets))
		for round := range 1 + *rounds {
			for k := range fleets {
				k = (k + round) % len(fleets)
				fleets[k].takeTurn(&taken[k], kind, l, statesTurn)
			}
		}
		c := results[l]
		c.callsPerSecond = append(c.callsPerSecond, taken[0].callsPerSecond[1:]...)
		c.secondToFirst = append(c.secondToFirst, taken[1].ratiosTo(taken[0])...)
		if len(fleets) > 2 {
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
