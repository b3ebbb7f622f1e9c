package workload

import (
	"time"

	"example.com/raftactor/bench/internal/meter"
)

// A Job is one turn of one contender.
type Job struct {
	Cell Cell
	// Then has the numbers in flight of further loads on the same replicas, after that of Cell.
	Then []int
	// FirstWarmUp is added to the warm-up of the first load.
	FirstWarmUp       time.Duration
	Contender         string
	WarmUp, Duration  time.Duration
	Settle, TurnLimit time.Duration // of the workload groups
	SkipsIdle         bool          // of the workload groups
	Seed              uint64        // of a fixed load; the contenders of a round share it
	IsSlice           bool          // the replicas stay for further jobs
	Dir               string        // an empty directory for durable stores
	Program           string        // the result of the contender's build
	Profiles          meter.Profiles
}

// Loads returns the number in flight of each load.
func (j Job) Loads() []int { return append([]int{j.Cell.Outstanding}, j.Then...) }

// snapshotShare is the part of a run's commands after which a snapshot is due. Two then have time
// to end in the run, and no third begins. With the default, a large state would have one or none.
const snapshotShare = 0.34

// SnapshotEntries returns the number of entries between two snapshots, or 0 for the default.
func (j Job) SnapshotEntries() int {
	if Named(j.Cell.Workload).Kind != InSnapshots {
		return 0
	}
	run := j.FirstWarmUp + j.WarmUp + j.Duration
	return max(1, int(snapshotShare*run.Seconds()*float64(j.Cell.PerSecond)))
}
