package main

import (
	"fmt"
	"time"
)

// compareWorkers compares a cluster without Options.Raft.SharedWorkers with one that has it. A
// ratio is the median of the rounds' own ratios.
func compareWorkers(dir string) {
	results := map[load]*comparison{}
	for _, l := range comparedLoads {
		results[l] = &comparison{}
	}
	for range foundings {
		own := startFleet(settings{Dir: dir, Partitions: *partitions})
		shared := startFleet(settings{Dir: dir, Partitions: *partitions, SharedWorkers: true})
		time.Sleep(spreadTime)
		compareFleets(results, []*fleet{own, shared}, durableKind, comparedLoads)
		own.stop()
		shared.stop()
	}
	fmt.Println("| | calls per second | with shared workers / without |\n|---|---:|---:|")
	for _, l := range comparedLoads {
		c := results[l]
		fmt.Printf("| %s | %s | %.2f |\n",
			l.name, grouped(int(median(c.callsPerSecond))), median(c.secondToFirst))
	}
}
