package report

import (
	"testing"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/workload"
)

func TestASheetHasMediansRatiosAndReasons(t *testing.T) {
	c := workload.Cell{Workload: "kv", Keys: 5000}
	own, other := &Series{Cell: c, Contender: "examples/kv"}, &Series{Cell: c, Contender: "etcd"}
	for _, x := range []float64{1, 2, 6} {
		a, b := workload.NewFigures(), workload.NewFigures()
		a.Figures["put 1"], b.Figures["put 1"] = 1500*x, 1000*x
		a.Figures["watch p50"], b.Missing["watch p50"] = x/1e4, "fails"
		a.Figures["filled"] = x * 2e7
		if x < 6 {
			b.Figures["filled"] = x * 2e7
		} else {
			b.Missing["filled"] = "fails"
		}
		own.Rounds, other.Rounds = append(own.Rounds, a), append(other.Rounds, b)
	}
	own.Rounds[0].Figures["loaded"] = 5e7 // only the first round measures it
	wantTables(t, []*Series{own, other},
		"| 5,000 keys | examples/kv | etcd | ratio |", "| 3,000 | 2,000 | 1.50 ~ |",
		"| 200 µs | fails | |", "| 40.0 MB | 30.0 MB (fails in 1 of 3) | 1.33 ~ |",
		"| 50.0 MB | | |", "Medians of 3 rounds. "+chanceLegend)
}

func TestASheetComparesEachContenderWithTheLast(t *testing.T) {
	var all []*Series
	for k, name := range []string{ours.JSON.Name, "raftactor-shared", "dragonboat-pebble"} {
		m := workload.NewFigures()
		m.Figures["rate"] = []float64{300, 400, 200}[k]
		all = append(all, &Series{
			Cell: workload.Cell{Workload: "groups", Groups: 100}, Contender: name,
			Rounds: []workload.Measurement{m},
		})
	}
	wantTables(t, all, "| ratio of raftactor-json | ratio of raftactor-shared |",
		"| 300 | 400 | 200 | 1.50 ~ | 2.00 ~ |")
}
