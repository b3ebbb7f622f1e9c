package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A cell is one place in the table: what all contenders are asked to do.
type cell struct {
	Workload     string
	PayloadBytes int
	Outstanding  int
	Groups       int
	Keys         int      `json:",omitempty"` // of the workloads state, kv and snapshots
	PerSecond    int      `json:",omitempty"` // of a fixed load
	Scenario     scenario `json:",omitempty"` // of the workload failover
}

// A workload is a kind of request on a kind of deployment.
type workload struct {
	name  string
	kind  kind
	reads bool
	idle  bool
	// perSecond is the default rate of a fixed load. Other loads go as fast as they can.
	perSecond int
	about     string // for the headings of the tables of loads
	// columns are those of its table, if that is a list of its series.
	columns []metric
	// rows are those of its table, if its measurements have Figures.
	rows []row
}

var workloads = []workload{
	{name: "W1", kind: inMemory, about: "one process, in memory"},
	{name: "W2", kind: inProcess, about: "one process, TCP, durable"},
	{name: "W3", kind: inProcesses, about: "three processes, TCP, durable"},
	{name: "W5", kind: inMemory, idle: true, columns: idleColumns},
	{name: "R1", kind: inMemory, reads: true, about: "one process, in memory"},
	{name: "R2", kind: inProcess, reads: true, about: "one process, TCP"},
	{name: "R3", kind: inProcesses, reads: true, about: "three processes, TCP"},
	{name: "latency", kind: inProcesses, perSecond: 25_000, columns: latencyColumns},
	{name: "snapshots", kind: inSnapshots, perSecond: 2000, columns: snapshotsColumns},
	{name: "failover", kind: inFailover, columns: failoverColumns},
	{name: "state", kind: inState, rows: stateRows},
	{name: "kv", kind: inService, rows: kvRows},
	{name: "distance", kind: inDistance, rows: distanceRows},
	{name: "groups", kind: inGroups, rows: groupsRows},
}

// workloadNamed finds a workload; the flags have been checked.
func workloadNamed(name string) workload {
	i := slices.IndexFunc(workloads, func(w workload) bool { return w.name == name })
	return workloads[i]
}

func workloadNames() []string {
	var names []string
	for _, w := range workloads {
		names = append(names, w.name)
	}
	return names
}

func (c cell) String() string {
	switch w := workloadNamed(c.Workload); {
	case w.idle:
		return fmt.Sprintf("%s, %d groups", c.Workload, c.Groups)
	case w.kind == inGroups && c.Groups == 1:
		return c.Workload + ", 1 group"
	case w.kind == inGroups:
		return fmt.Sprintf("%s, %s groups", c.Workload, grouped(c.Groups))
	case w.kind == inDistance:
		return c.Workload + ", round trip and bandwidth"
	case c.Keys > 0:
		return fmt.Sprintf("%s, %s keys", c.Workload, grouped(c.Keys))
	case c.PerSecond > 0:
		return fmt.Sprintf("%s, %s", c.Workload, c.heading())
	case w.kind == inFailover:
		return fmt.Sprintf("%s, %s", c.Workload, c.Scenario)
	}
	return fmt.Sprintf("%s, %d bytes, %d outstanding", c.Workload, c.PayloadBytes, c.Outstanding)
}

// settling is how many times as long a turn warms up where large commands go to disk: until logs
// write to files again that they have used before, which costs a fraction of what new ones do.
const settling = 5

// warmUp is how long a turn of this cell warms up, where others do for that long.
func (c cell) warmUp(usual time.Duration) time.Duration {
	if workloadNamed(c.Workload).kind != inMemory && c.PayloadBytes >= 1<<10 {
		return settling * usual
	}
	return usual
}

// duration is how long a load of this cell is measured, where others are for that long. The small
// state of the workload snapshots is only a baseline, and gets a quarter.
func (c cell) duration(usual time.Duration) time.Duration {
	if c.PerSecond > 0 && c.Keys == smallKeys {
		return usual / 4
	}
	return usual
}

// A job is one turn of one contender.
type job struct {
	Cell cell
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
	Profiles          profiles
}

// loads returns the number in flight of each load.
func (j job) loads() []int { return append([]int{j.Cell.Outstanding}, j.Then...) }

// A measurement is what one turn has shown.
type measurement struct {
	// Requests is how many were answered in Seconds.
	Requests uint64  `json:"requests"`
	Seconds  float64 `json:"seconds"`
	// PerSecond is Requests in a second.
	PerSecond     float64 `json:"per_second"`
	P50Micros     float64 `json:"p50_us"`
	P99Micros     float64 `json:"p99_us"`
	LongestMicros float64 `json:"longest_us"`
	// CPUMicros is CPU time for each request, which is as many seconds for a
	// million; of all processes.
	CPUMicros   float64 `json:"cpu_us_per_request"`
	Allocations float64 `json:"allocations_per_request"`
	AllocBytes  float64 `json:"alloc_bytes_per_request"`
	PeakBytes   float64 `json:"peak_bytes"`
	// HasRandomArrivals is set for a fixed load. In a report without it, the intervals were even.
	HasRandomArrivals bool `json:"random_arrivals,omitempty"`
	// Then has the results of the job's further loads, until the driver has filed them.
	Then []measurement `json:"then,omitempty"`
	// The workload snapshots adds the number of the leader's snapshots, and describes the last one.
	Snapshots       int     `json:"snapshots,omitempty"`
	SnapshotBytes   float64 `json:"snapshot_bytes,omitempty"`
	SnapshotSeconds float64 `json:"snapshot_seconds,omitempty"`
	// Idle groups have these instead.
	IdleCPUPercent     float64 `json:"idle_cpu_percent"` // of one core, all groups
	BytesPerGroup      float64 `json:"bytes_per_group"`
	GoroutinesPerGroup float64 `json:"goroutines_per_group"`
	// The workload failover has these instead.
	FailoverMillis float64   `json:"failover_ms"`       // how long writes stopped
	SyncMicros     []float64 `json:"sync_us,omitempty"` // syncs of the same disk, right after
	// Workloads with rows have these instead: figures by the keys of the rows, in seconds, bytes or
	// as ratios, and the reasons for those that are missing.
	Figures map[string]float64 `json:"figures,omitempty"`
	Missing map[string]string  `json:"missing,omitempty"`
	Version string             `json:"version,omitempty"` // of a program that go.mod does not name
}

// contenderNamed finds a contender by name.
func contenderNamed(name string) (contender, error) {
	for _, c := range contenders() {
		if c.name == name {
			return c, nil
		}
	}
	return contender{}, fmt.Errorf("there is no contender %q; there are %s",
		name, strings.Join(contenderNames(), ", "))
}

func contenderNames() (names []string) {
	for _, c := range contenders() {
		names = append(names, c.name)
	}
	return names
}
