package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/page"
	"example.com/raftactor/bench/internal/workload"
)

func markdownReport() Report {
	idle := seriesOf(ours.Name, 1, 1)
	idle.Cell.Workload, idle.Cell.Groups = "W5", 100
	idle.Rounds[0] = workload.Measurement{
		IdleCPUPercent: 1.25, BytesPerGroup: 2048,
		GoroutinesPerGroup: 3,
	}
	large := seriesOf(ours.Name, 64, 1e4)
	large.Cell.PayloadBytes = 4096
	failed := seriesOf("null", 1024, 1e9)
	failed.Error = "lost"
	host := page.Machine{CPU: "Z80"}
	return Report{Command: "go run . -rounds 3", Machine: host, Series: []*Series{
		seriesOf("floor-mem", 1, 1e6), seriesOf("null", 1, 2e6),
		seriesOf(ours.Name, 1, 400_000, 500_000, 450_000),
		seriesOf("etcd-io/raft", 1, 300_000, 300_000, 310_000),
		seriesOf(ours.Name, 1024, 1e6, 1.2e6, 1.1e6),
		seriesOf("etcd-io/raft", 1024, 1e6, 1.1e6, 1e6), failed, large, idle,
	}}
}

func TestTheTablesHaveOurRowFirstAndRatiosBelow(t *testing.T) {
	var out strings.Builder
	if err := WriteMarkdown("-", "results", markdownReport(), &out); err != nil {
		t.Fatal(err)
	}
	wantText(t, out.String(),
		"W1 (one process, in memory), 16 bytes:",
		"| thousand per second | 1 in flight | 1,024 in flight |",
		"| **raftactor** | 450 | 1,100 | | etcd-io/raft | 300 | 1,000 | "+
			"| floor-mem | 1,000 | | | null | 2,000 | | | rate / the best like peer's |",
		"| **raftactor** | 1.50 ~ | 1.10 ~ |", "| **raftactor** | 2.22 / 0 | 0.91 / 0 |",
		"4,096 bytes:", "| **raftactor** | 1.25 | 2.05 KB | 3.00 |", "`go run . -rounds 3` on Z80",
		"null has failed in W1, 16 bytes, 1024 outstanding: lost.")
}

func TestOnlyTheResultsOfAPageAreReplaced(t *testing.T) {
	const other = "<!-- begin reads -->\nstays\n<!-- end reads -->\n"
	const head, foot = other + "<!-- begin writes -->\n", "<!-- end writes -->\nfoot\n"
	var tables strings.Builder
	renderMarkdown(&tables, markdownReport())
	for page, want := range map[string]string{
		head + "old\n" + foot: head + "\n" + tables.String() + "\n" + foot,
		head + "no end\n":     head + "no end\n", // an error
		other:                 other,             // an error
	} {
		file := filepath.Join(t.TempDir(), "page.md")
		if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
		err := WriteMarkdown(file, "writes", markdownReport(), nil)
		if got, _ := os.ReadFile(file); string(got) != want || (err != nil) != (page == want) {
			t.Errorf("got the error %v and\n%s\nwant\n%s", err, got, want)
		}
	}
}
