package workload

import (
	"fmt"
	"time"

	"example.com/raftactor/bench/internal/format"
)

// A Cell is one place in the table: what all contenders are asked to do.
type Cell struct {
	Workload     string
	PayloadBytes int
	Outstanding  int
	Groups       int
	Keys         int      `json:",omitempty"` // of the workloads state, kv and snapshots
	PerSecond    int      `json:",omitempty"` // of a fixed load
	Scenario     Scenario `json:",omitempty"` // of the workload failover
}

// A Scenario is how the leader's process ends in the workload failover, and where the client is.
type Scenario string

// The scenarios.
const (
	LeaderKilled     Scenario = "kill -9"
	LeaderKilledAway Scenario = "kill -9, client in another process"
	LeaderStopped    Scenario = "orderly stop"
)

// Scenarios lists the scenarios in the order of the table.
var Scenarios = []Scenario{LeaderKilled, LeaderKilledAway, LeaderStopped}

// The numbers of keys in the workload snapshots. An entry has 118 bytes in JSON.
const (
	SmallKeys = 1000
	LargeKeys = 1_700_000
)

// String names the cell in progress lines and notes.
func (c Cell) String() string {
	switch w := Named(c.Workload); {
	case w.Idle:
		return fmt.Sprintf("%s, %d groups", c.Workload, c.Groups)
	case w.Kind == InGroups && c.Groups == 1:
		return c.Workload + ", 1 group"
	case w.Kind == InGroups:
		return fmt.Sprintf("%s, %s groups", c.Workload, format.Grouped(c.Groups))
	case w.Kind == InDistance:
		return c.Workload + ", round trip and bandwidth"
	case c.Keys > 0:
		return fmt.Sprintf("%s, %s keys", c.Workload, format.Grouped(c.Keys))
	case c.PerSecond > 0:
		return fmt.Sprintf("%s, %s", c.Workload, c.Heading())
	case w.Kind == InFailover:
		return fmt.Sprintf("%s, %s", c.Workload, c.Scenario)
	}
	return fmt.Sprintf("%s, %d bytes, %d outstanding", c.Workload, c.PayloadBytes, c.Outstanding)
}

// settling is how many times as long a turn warms up where large commands go to disk: until logs
// write to files again that they have used before, which costs a fraction of what new ones do.
const settling = 5

// WarmUp is how long a turn of this cell warms up, where others do for that long.
func (c Cell) WarmUp(usual time.Duration) time.Duration {
	if Named(c.Workload).Kind != InMemory && c.PayloadBytes >= 1<<10 {
		return settling * usual
	}
	return usual
}

// Duration is how long a load of this cell is measured, where others are for that long. The small
// state of the workload snapshots is only a baseline, and gets a quarter.
func (c Cell) Duration(usual time.Duration) time.Duration {
	if c.PerSecond > 0 && c.Keys == SmallKeys {
		return usual / 4
	}
	return usual
}

// LacksProfiles reports whether the turns of a cell cannot be profiled.
func (c Cell) LacksProfiles() bool {
	return c.hasRows() && Named(c.Workload).Kind != InGroups
}

// hasRows reports whether the results of a cell are shown as a sheet.
func (c Cell) hasRows() bool { return Named(c.Workload).Rows != nil }

// Heading names the list that has the series of a cell.
func (c Cell) Heading() string {
	switch {
	case c.Scenario != "":
		return "time without writes"
	case c.PerSecond > 0:
		return format.Grouped(c.PerSecond) + " writes a second"
	}
	return format.Grouped(c.Groups) + " idle groups"
}
