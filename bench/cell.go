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
	Keys         int      `json:",omitempty"` // of the workloads state and kv
	Scenario     scenario `json:",omitempty"` // of the workload failover
}

// A workload is a kind of request on a kind of deployment.
type workload struct {
	name  string
	kind  kind
	reads bool
	idle  bool
	about string // for the headings of the tables
	// rows are those of its table, if its measurements have Figures.
	rows []row
}

var workloads = []workload{
	{name: "W1", kind: inMemory, about: "three replicas in one process, in memory"},
	{name: "W2", kind: inProcess, about: "three replicas in one process, TCP, durable"},
	{name: "W3", kind: inProcesses, about: "three processes, TCP, durable"},
	{name: "W5", kind: inMemory, idle: true, about: "idle groups of three replicas, in one process, in memory"},
	{name: "R1", kind: inMemory, reads: true, about: "linearizable reads on the leader; replicas as in W1"},
	{name: "R2", kind: inProcess, reads: true, about: "linearizable reads on the leader; replicas as in W2"},
	{name: "R3", kind: inProcesses, reads: true, about: "linearizable reads on the leader; replicas as in W3"},
	{name: "failover", kind: inFailover, about: "how long writes stop when the leader's process ends; replicas as in W3"},
	{name: "state", kind: inState, rows: stateRows, about: "one durable member with a large state"},
	{name: "kv", kind: inService, rows: kvRows, about: "a key-value store in three processes, by its usual client"},
	{name: "groups", kind: inGroups, rows: groupsRows, about: "many durable groups in three processes"},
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
	case c.Keys > 0:
		return fmt.Sprintf("%s, %s keys", c.Workload, grouped(c.Keys))
	case w.kind == inFailover:
		return fmt.Sprintf("%s, %s", c.Workload, c.Scenario)
	}
	return fmt.Sprintf("%s, %d bytes, %d outstanding", c.Workload, c.PayloadBytes, c.Outstanding)
}

// sharesTurn reports whether two cells are loads that differ only in the number in flight.
func (c cell) sharesTurn(other cell) bool {
	other.Outstanding = c.Outstanding
	return c == other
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
	PerSecond float64 `json:"per_second"`
	P50Micros float64 `json:"p50_us"`
	P99Micros float64 `json:"p99_us"`
	// CPUMicros is CPU time for each request, which is as many seconds for a
	// million; of all processes.
	CPUMicros   float64 `json:"cpu_us_per_request"`
	Allocations float64 `json:"allocations_per_request"`
	AllocBytes  float64 `json:"alloc_bytes_per_request"`
	PeakBytes   float64 `json:"peak_bytes"`
	// Then has the results of the job's further loads, until the driver has filed them.
	Then []measurement `json:"then,omitempty"`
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
	var names []string
	for _, c := range contenders() {
		if c.name == name {
			return c, nil
		}
		names = append(names, c.name)
	}
	return contender{}, fmt.Errorf("there is no contender %q; there are %s", name, strings.Join(names, ", "))
}
