package report

import (
	"fmt"
	"slices"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/workload"
)

// A Series is what one contender has shown in one cell.
type Series struct {
	Cell      workload.Cell
	Contender string
	Rounds    []workload.Measurement
	IsSliced  bool `json:",omitempty"`
	// IsBaseline: the tables show the contender only in the ratios of others.
	IsBaseline bool   `json:",omitempty"`
	Timeouts   int    `json:",omitempty"` // of a peer's turns
	Error      string `json:",omitempty"` // why it is out of the run
	Absent     string `json:",omitempty"` // what this machine lacks for it
	Cannot     bool   `json:"-"`          // the contender is not made for the cell
	IsExcused  bool   `json:"-"`          // Error does not fail the run
}

// TakesTurns reports whether the contender is still in the run.
func (s *Series) TakesTurns() bool { return !s.Cannot && s.Error == "" && s.Absent == "" }

// Newest describes the result of the last turn.
func (s *Series) Newest() string {
	switch {
	case s.Cannot:
		return "cannot do that"
	case s.Error != "":
		return "FAILED: " + s.Error
	}
	m := s.Rounds[len(s.Rounds)-1]
	switch w := workload.Named(s.Cell.Workload); {
	case w.Rows != nil:
		return "done"
	case w.Idle:
		return fmt.Sprintf("%.1f %% of a core, %.1f KiB and %.1f goroutines a group",
			m.IdleCPUPercent, m.BytesPerGroup/1024, m.GoroutinesPerGroup)
	case w.Kind == workload.InFailover:
		return fmt.Sprintf("writes stopped for %.1f ms", m.FailoverMillis)
	}
	return fmt.Sprintf("%9.0f/s  p50 %.0f us  p99 %.0f us", m.PerSecond, m.P50Micros, m.P99Micros)
}

// contender returns the zero value if a report has a name that this version does not know.
func (s *Series) contender() contender.Contender {
	c, _ := lineup.Named(s.Contender)
	return c
}

// GroupBy returns the series of each key, in the order of their first appearance.
func GroupBy[K comparable](all []*Series, key func(*Series) K) (groups [][]*Series) {
	indexes := map[K]int{}
	for _, s := range all {
		if _, ok := indexes[key(s)]; !ok {
			indexes[key(s)], groups = len(groups), append(groups, nil)
		}
		groups[indexes[key(s)]] = append(groups[indexes[key(s)]], s)
	}
	return groups
}

// SeriesNamed returns the first series of a contender, or nil.
func SeriesNamed(all []*Series, name string) *Series {
	i := slices.IndexFunc(all, func(s *Series) bool { return s.Contender == name })
	if i < 0 {
		return nil
	}
	return all[i]
}

func (s *Series) timeoutNote() string {
	return fmt.Sprintf("%s has timed out in %v. Turns that were repeated with new replicas: %d.",
		s.Contender, s.Cell, s.Timeouts)
}
