package main

import (
	"fmt"
	"time"

	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/internal/harness/proctest"
)

// compareWorkers compares a cluster without Options.Raft.SharedWorkers with one that has it. A
// ratio is the median of the rounds' own ratios.
func compareWorkers(t proctest.T) {
	results := map[load]*comparison{}
	for _, l := range comparedLoads {
		results[l] = &comparison{}
	}
	for range foundings {
		own := found(t, settings{Partitions: *partitions})
		shared := found(t, settings{Partitions: *partitions, SharedWorkers: true})
		time.Sleep(spreadTime)
		takeTurns(results, []*contender{own, shared}, durableKind, comparedLoads)
		own.stop()
		shared.stop()
	}
	fmt.Println("| | calls per second | with shared workers / without |\n|---|---:|---:|")
	for _, l := range comparedLoads {
		c := results[l]
		fmt.Printf("| %s | %s | %.2f |\n",
			l.name, grouped(int(measure.Median(c.callsPerSecond))), measure.Median(c.secondToFirst))
	}
}
