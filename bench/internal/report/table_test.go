package report

import (
	"io"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/workload"
)

func seriesOf(contender string, outstanding int, perSecond ...float64) *Series {
	s := &Series{
		Cell:      workload.Cell{Workload: "W1", PayloadBytes: 16, Outstanding: outstanding},
		Contender: contender,
	}
	for _, p := range perSecond {
		s.Rounds = append(s.Rounds, workload.Measurement{PerSecond: p, CPUMicros: 1e6 / p})
	}
	return s
}

// wantText ignores the spaces that align and wrap a text.
func wantText(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// wantTables looks in the output for a terminal, and in that for a page.
func wantTables(t *testing.T, all []*Series, wants ...string) {
	t.Helper()
	for _, write := range []func(io.Writer, Report){Render, renderMarkdown} {
		var out strings.Builder
		write(&out, Report{Series: all})
		wantText(t, out.String(), wants...)
	}
}

func TestATerminalAlsoGetsTheSpreadAndTheRatioToTheFloor(t *testing.T) {
	var out strings.Builder
	Render(&out, markdownReport())
	wantText(t, out.String(), "| **raftactor** | 400 / 500 | 1,000 / 1,200 |",
		"| **raftactor** | 0.45 ~ | | | etcd-io/raft | 0.30 ~ | |", "| latency, p50 / p99 |")
}

func TestARateIsComparedWithTheBestPeerThatDoesTheSameWork(t *testing.T) {
	wantTables(t, []*Series{
		seriesOf(ours.Name, 64, 6000), seriesOf("etcd-io/raft", 64, 5000),
		seriesOf(ours.JSON.Name, 64, 4000),
		seriesOf("etcd-io/raft-json", 64, 1000), seriesOf("dragonboat-tan-json", 64, 2000),
		seriesOf(ours.Follower.Name, 64, 3000), seriesOf("etcd-io/raft-follower", 64, 1000),
		seriesOf(ours.Remoting.Name, 64, 1000), seriesOf(ours.Echo.Name, 64, 4000),
	}, "| **raftactor** | 1.20 ~ | | **raftactor-json** | 2.00 ~ | "+
		"| **raftactor-follower** | 3.00 ~ | | rate / raftactor-json's",
		"| **raftactor-follower** | 0.75 ~ |", "| **raftactor-remoting** | 0.25 ~ |",
		"| **raftactor-json** | 1.50 ~ |")
}

func TestReadsOfHashicorpAreInNoRatio(t *testing.T) {
	all := []*Series{
		seriesOf(ours.Name, 1, 6000), seriesOf("hashicorp-wal-64", 1, 9000),
		seriesOf("etcd-io/raft", 1, 5000),
	}
	for _, s := range all {
		s.Cell.Workload = "R3"
	}
	wantTables(t, all, "| etcd-io/raft | 5.00 | | thousand per second, not comparable |",
		"| hashicorp-wal-64 | 9.00 |", "| **raftactor** | 1.20 ~ |", "less than a round trip")
}

func TestAFixedLoadIsComparedByItsP99(t *testing.T) {
	of := func(contender, workloadName string, keys int, p99 float64) *Series {
		c := workload.Cell{Workload: workloadName, Keys: keys, PerSecond: 500}
		return &Series{
			Cell: c, Contender: contender,
			Rounds: []workload.Measurement{{P99Micros: p99}},
		}
	}
	wantTables(t, []*Series{
		of(ours.Name, "latency", 0, 300), of("etcd-io/raft", "latency", 0, 600),
		of("etcd-io/raft-async", "latency", 0, 400),
		of("raftactor-json-map", "snapshots", workload.SmallKeys, 100),
		of("raftactor-json-map", "snapshots", workload.LargeKeys, 250),
	}, "| 500 writes a second |", "| 0.75 ~ | | etcd-io/raft |", "| 1,700,000 keys |", "| 2.50 ~ |")
}

func TestARatioIsMarkedIfItMayBeChance(t *testing.T) {
	peer := seriesOf("etcd-io/raft", 1, 90, 95, 100, 105, 110)
	for want, rounds := range map[string][]float64{
		"1.85":   {120, 150, 185, 250, 400}, // a wide spread, but ahead in each round
		"1.02 ~": {91, 96, 102, 106, 111},
		"0.50":   {40, 45, 50, 55, 60},
		"2.00 ~": {200},
	} {
		own := figureOf(seriesOf(ours.Name, 1, rounds...).Rounds, perSecond)
		if got := own.ratioTo(figureOf(peer.Rounds, perSecond)); got != want {
			t.Errorf("%v: got %q, want %q", rounds, got, want)
		}
	}
}

func TestSlicesAreComparedWithinTheirRounds(t *testing.T) {
	own := seriesOf(ours.Name, 1, 110, 220, 330, 440, 550, 660, 770)
	peer := seriesOf("etcd-io/raft", 1, 100, 200, 300, 400, 500, 600, 700)
	wantTables(t, []*Series{own, peer}, "| **raftactor** | 1.10 ~ |")
	own.IsSliced, peer.IsSliced = true, true
	wantTables(t, []*Series{own, peer}, "| **raftactor** | 1.10 |", pairedLegend)
}

func TestABaselineAppearsOnlyInRatios(t *testing.T) {
	baseline := seriesOf(ours.JSON.Name, 1, 2000)
	baseline.IsBaseline = true
	var out strings.Builder
	renderMarkdown(&out, Report{
		Commit: "f1aad5a8", Series: []*Series{baseline, seriesOf(ours.Connected.Name, 1, 1000)},
	})
	wantText(t, out.String(), "| **raftactor-client** | 0.50", "commit f1aad5a8.")
	if strings.Contains(out.String(), "**raftactor-json**") {
		t.Errorf("the baseline has a row in\n%s", &out)
	}
}

func TestTheFailoverTableHasMediansMaximaAndSyncs(t *testing.T) {
	away := &Series{
		Contender: ours.Name,
		Cell:      workload.Cell{Workload: "failover", Scenario: workload.LeaderKilledAway},
	}
	peer := &Series{
		Contender: "etcd-io/raft",
		Cell:      workload.Cell{Workload: "failover", Scenario: workload.LeaderKilled},
	}
	syncs := []float64{400}
	for _, ms := range []float64{5.25, 700, 1204} {
		away.Rounds = append(away.Rounds,
			workload.Measurement{FailoverMillis: ms, SyncMicros: syncs})
		peer.Rounds = append(peer.Rounds, workload.Measurement{FailoverMillis: 2 * ms})
	}
	wantTables(t, []*Series{peer, away}, "Medians of 3 rounds.",
		"| **raftactor**: kill -9, client in another process | 700 ms | 1.20 s | 400 µs | "+
			"| etcd-io/raft: kill -9 | 1.40 s | 2.41 s |")
}

func TestARepeatedTurnHasANote(t *testing.T) {
	s := seriesOf("dragonboat-tan-follower", 1, 100)
	s.Timeouts = 2
	wantTables(t, []*Series{s}, "dragonboat-tan-follower has timed out in W1", "new replicas: 2.")
}
