package main

import (
	"fmt"
	"time"
)

// largeLoads are for the grains of largeKind. A negative amount stops the grain, so that each call
// has to read its state.
var largeLoads = []load{
	{"10 KB: writes, 64 callers", 64, ratedGrains, 1},
	{"10 KB: reads, 64 callers", 64, ratedGrains, 0},
	{"10 KB: writes to inactive grains, 64 callers", 64, ratedGrains, -1},
}

// compareStates compares a cluster that keeps its states in memory with one that keeps them on
// disk. If build is not empty, a third cluster runs that program.
func compareStates(dir, build string) {
	all := []settings{{}, {StatesOnDisk: true}}
	if build != "" {
		all = append(all, settings{Build: build})
	}
	var fleets []*fleet
	for _, s := range all {
		s.Dir, s.Partitions = dir, *partitions
		f := startFleet(s)
		defer f.stop()
		fleets = append(fleets, f)
	}
	time.Sleep(spreadTime)
	fmt.Println("| | calls per second in memory | on disk / in memory | " +
		"in memory / the other build |\n|---|---:|---:|---:|")
	compareFleets(fleets, durableKind, comparedLoads)
	compareFleets(fleets[:2], largeKind, largeLoads) // the other build may lack that kind
}

// compareFleets prints a row for each load. A ratio is the median of the rounds' own ratios.
func compareFleets(fleets []*fleet, kind string, loads []load) {
	for _, f := range fleets {
		f.startGrains(kind)
	}
	for _, l := range loads {
		taken := make([]turns, len(fleets))
		for round := range 1 + *rounds {
			for k := range fleets {
				k = (k + round) % len(fleets)
				fleets[k].takeTurn(&taken[k], kind, l, partitionedTurn)
			}
		}
		rate, _ := taken[0].medians()
		fmt.Printf("| %s | %s | %.2f |", l.name, grouped(int(rate)), taken[1].ratioTo(taken[0]))
		if len(fleets) > 2 {
			fmt.Printf(" %.2f", taken[0].ratioTo(taken[2]))
		}
		fmt.Println(" |")
	}
}

func (t turns) ratioTo(other turns) float64 {
	var ratios []float64
	for round := 1; round < len(t.callsPerSecond); round++ {
		ratios = append(ratios, t.callsPerSecond[round]/other.callsPerSecond[round])
	}
	return median(ratios)
}
