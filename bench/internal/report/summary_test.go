package report

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/contender/ours"
)

func TestASummaryReplacesOnlyTheRowsThatWereCompared(t *testing.T) {
	const (
		compared = "| `Propose` per second, 1 in flight |"
		alone    = "| `Propose` per second, 1,024 in flight | 4 | 5 | 6 | b |\n"
		failover = "| failover when the leader's process is killed |"
	)
	name := filepath.Join(t.TempDir(), "README.md")
	page := compared + " 1 | 2 | 3 | a |\n" + alone + failover + " 7 | 8 |  | c |\n"
	writes := func(contender string, outstanding int, perSecond float64) *Series {
		s := seriesOf(contender, outstanding, perSecond)
		s.Cell.Workload = "W3"
		return s
	}
	pause := func(contender string, millis float64) *Series {
		s := seriesOf(contender, 1, 1)
		s.Cell.Workload, s.Rounds[0].FailoverMillis = "failover", millis
		return s
	}
	all := []*Series{
		writes(ours.JSON.Name, 1, 500), writes("etcd-io/raft-json", 1, 1000),
		writes("etcd-io/raft", 1, 2000), // it decodes no commands
		writes(ours.JSON.Name, 1024, 90_000),
		pause(ours.Client.Name, 7), pause("etcd-io/raft", 1500), pause("dragonboat-pebble", 1240),
	}
	for model, want := range map[*ModelInfo]string{
		nil: compared + " 500 | 1,000 (etcd-io/raft) | 0.50 ~ | a |\n" + alone +
			failover + " 7.00 ms | 1.24 s (dragonboat) |  | c |\n",
		{Model: cloud.BetweenZones}: compared + " 1 | 2 | 3 | 500 (0.50 ~) |\n" + alone +
			failover + " 7 | 8 |  | 7.00 ms |\n",
		{Model: cloud.Model{Volume: cloud.Slow}}: page,
	} {
		if err := os.WriteFile(name, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
		err := WriteSummary(name, Report{Model: model, Series: all})
		if got, _ := os.ReadFile(name); string(got) != want || err != nil {
			t.Errorf("with the model %v: got %q and %v, want %q", model, got, err, want)
		}
	}
}
