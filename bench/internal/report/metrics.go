package report

import (
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/format"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/workload"
)

// A metric is a table of the workloads W1 to W3 and R1 to R3, or a column of a list.
type metric struct {
	title string
	show  showSeries
}

// A showSeries returns the text for a series, or "" if the metric does not apply to it. The series
// may be compared with the others.
type showSeries func(s *Series, others []*Series) string

var loadMetrics = []metric{
	{"thousand per second", only(isComparable, medianOf(perSecond, format.Thousands))},
	{"thousand per second, not comparable", only(isApart, medianOf(perSecond, format.Thousands))},
	{"rate / the best like peer's", only(isOwn, ratioToLikePeer)},
	{"rate / raftactor-json's", only(isOffLeader, ratioOf(perSecond, fastest(is(ours.JSON))))},
	{
		"rate / the link's",
		only(is(ours.OverRemoting), ratioOf(perSecond, fastest(is(ours.Client)))),
	},
	{"rate / floor-echo's", only(is(ours.Remoting), ratioOf(perSecond, fastest(is(ours.Echo))))},
	{"µs of CPU / allocations for each", both(medianOf(cpuMicros, format.Significant),
		medianOf(func(m workload.Measurement) float64 { return m.Allocations },
			format.Significant))},
	{
		"CPU / that of raft.Client",
		only(isOwnInMemory, ratioOf(cpuMicros, fastest(is(ours.Client)))),
	},
}

var loadDetails = []metric{
	{"slowest / fastest round", func(s *Series, _ []*Series) string {
		f := figureOf(s.Rounds, perSecond)
		return format.Thousands(f.least) + " / " + format.Thousands(f.most)
	}},
	{"rate / the floor's", ratioOf(perSecond, fastest(isFloor))},
	{
		"latency, p50 / p99",
		both(medianOf(p50Micros, format.Micros), medianOf(p99Micros, format.Micros)),
	},
	{"bytes allocated for each / peak memory", both(
		medianOf(func(m workload.Measurement) float64 { return m.AllocBytes }, format.Count),
		medianOf(func(m workload.Measurement) float64 { return m.PeakBytes }, format.Bytes))},
}

// listColumns has the columns of each workload whose table is a list of its series.
var listColumns = map[string][]metric{
	"W5": idleColumns, "latency": latencyColumns, "snapshots": snapshotsColumns,
	"failover": failoverColumns,
}

var idleColumns = []metric{
	{"% of a core", medianOf(func(m workload.Measurement) float64 { return m.IdleCPUPercent },
		format.Significant)},
	{
		"memory of each",
		medianOf(func(m workload.Measurement) float64 { return m.BytesPerGroup }, format.Bytes),
	},
	{"goroutines of each", medianOf(goroutines, format.Significant)},
}

var failoverColumns = []metric{
	{"median", medianOf(failoverMicros, format.Micros)},
	{"maximum", func(s *Series, _ []*Series) string {
		return format.Micros(figureOf(s.Rounds, failoverMicros).most)
	}},
	{"a sync of the disk", medianOf(syncMicros, format.Micros)},
}

var fixedLoadColumns = []metric{
	{"p50", medianOf(p50Micros, format.Micros)},
	{"p99", medianOf(p99Micros, format.Micros)},
	{
		"longest",
		medianOf(func(m workload.Measurement) float64 { return m.LongestMicros }, format.Micros),
	},
}

var latencyColumns = slices.Concat(fixedLoadColumns, []metric{
	{"CPU for each", medianOf(cpuMicros, format.Micros)},
	{"p99 / the best other's", only(isOwn, ratioOf(p99Micros, lowest(p99Micros, isLibrary)))},
})

var snapshotsColumns = slices.Concat([]metric{
	{"run", medianOf(func(m workload.Measurement) float64 { return m.Seconds }, format.Time)},
	{"snapshots", medianOf(func(m workload.Measurement) float64 { return float64(m.Snapshots) },
		format.Count)},
	{
		"size of one",
		medianOf(func(m workload.Measurement) float64 { return m.SnapshotBytes }, format.Bytes),
	},
	{
		"time of one",
		medianOf(func(m workload.Measurement) float64 { return m.SnapshotSeconds }, format.Time),
	},
}, fixedLoadColumns, []metric{
	{"p99 / small", ratioOf(p99Micros, lowest(p99Micros, hasSmallState))},
})

func perSecond(m workload.Measurement) float64      { return m.PerSecond }
func cpuMicros(m workload.Measurement) float64      { return m.CPUMicros }
func p50Micros(m workload.Measurement) float64      { return m.P50Micros }
func p99Micros(m workload.Measurement) float64      { return m.P99Micros }
func goroutines(m workload.Measurement) float64     { return m.GoroutinesPerGroup }
func failoverMicros(m workload.Measurement) float64 { return m.FailoverMillis * 1e3 }

// syncMicros returns the median of a round's syncs.
func syncMicros(m workload.Measurement) float64 {
	if len(m.SyncMicros) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(m.SyncMicros))[len(m.SyncMicros)/2]
}

func medianOf(of func(workload.Measurement) float64, format func(float64) string) showSeries {
	return func(s *Series, _ []*Series) string { return format(figureOf(s.Rounds, of).median) }
}

// ratioOf compares a series with the one that choose returns, which may be nil.
func ratioOf(of func(workload.Measurement) float64, choose func([]*Series) *Series) showSeries {
	return func(s *Series, others []*Series) string {
		other := choose(others)
		switch {
		case other == nil || other == s:
			return ""
		case s.IsSliced:
			return pairedRatio(s.Rounds, other.Rounds, of)
		}
		return figureOf(s.Rounds, of).ratioTo(figureOf(other.Rounds, of))
	}
}

// ratioToLikePeer compares a rate with that of the fastest like peer.
func ratioToLikePeer(s *Series, others []*Series) string {
	return ratioOf(perSecond, fastest(s.isLikePeer))(s, others)
}

// isLikePeer reports whether another library does the same work: it takes its commands at the same
// place, and in the same form. Reads have nothing to decode.
func (s *Series) isLikePeer(other *Series) bool {
	own, peer := s.contender(), other.contender()
	reads := strings.HasPrefix(s.Cell.Workload, "R")
	return isLibrary(other) && peer.Entry == own.Entry && peer.HasDeadlines == own.HasDeadlines &&
		(reads || peer.Form == own.Form)
}

func both(first, second showSeries) showSeries {
	return func(s *Series, others []*Series) string {
		return first(s, others) + " / " + second(s, others)
	}
}

func only(applies func(*Series) bool, show showSeries) showSeries {
	return func(s *Series, others []*Series) string {
		if !applies(s) {
			return ""
		}
		return show(s, others)
	}
}

// lowest chooses the candidate with the lowest median.
func lowest(
	of func(workload.Measurement) float64, isCandidate func(*Series) bool,
) func([]*Series) *Series {
	return func(all []*Series) (best *Series) {
		median := func(s *Series) float64 { return figureOf(s.Rounds, of).median }
		for _, s := range all {
			if isCandidate(s) && (best == nil || median(s) < median(best)) {
				best = s
			}
		}
		return best
	}
}

func fastest(isCandidate func(*Series) bool) func([]*Series) *Series {
	return lowest(func(m workload.Measurement) float64 { return -m.PerSecond }, isCandidate)
}

func is(c contender.Contender) func(*Series) bool {
	return func(s *Series) bool { return s.Contender == c.Name }
}

func isOwn(s *Series) bool         { return lineup.RoleOf(s.Contender) == lineup.RoleOwn }
func isOwnInMemory(s *Series) bool { return isOwn(s) && s.Cell.Workload == "W1" }
func isFloor(s *Series) bool {
	return lineup.RoleOf(s.Contender) == lineup.RoleFloor && !is(ours.Echo)(s)
}
func isOffLeader(s *Series) bool { return is(ours.Follower)(s) || is(ours.Connected)(s) }
func isLibrary(s *Series) bool {
	return lineup.RoleOf(s.Contender) == lineup.RolePeer && isComparable(s)
}
func isComparable(s *Series) bool  { return !isApart(s) }
func hasSmallState(s *Series) bool { return s.Cell.Keys == workload.SmallKeys }

// isApart reports whether a series has reads of hashicorp/raft. apartNote has the reason.
func isApart(s *Series) bool {
	return strings.HasPrefix(s.Contender, "hashicorp-") && strings.HasPrefix(s.Cell.Workload, "R")
}

const apartNote = "The reads of hashicorp/raft are in no ratio. Its `VerifyLeader` also counts " +
	"the reply to a heartbeat that was sent before the read began, so it can return in less than " +
	"a round trip. The other libraries wait for a heartbeat that they send after the read began."
