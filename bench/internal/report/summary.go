package report

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/format"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// A headline is a row of the table in the project's README.md. It shows one figure of raftactor
// beside that of the best other library in the same run, and their ratio. The last column has the
// figure and the ratio on the default model. publish takes the table's last row, for a lost host,
// from a test instead.
type headline struct {
	title, workload, contender string
	outstanding                int
	// cells returns the cells after the title, or nil if the run has no library to compare with.
	cells func(own *Series, all []*Series) []string
}

func headlines() []headline {
	return []headline{
		{"`Propose` per second, 1 in flight", "W3", ours.JSON.Name, 1, rateCells},
		{"`Propose` per second, 64 in flight", "W3", ours.JSON.Name, 64, rateCells},
		{"`Propose` per second, 1,024 in flight", "W3", ours.JSON.Name, 1024, rateCells},
		{"the same with protobuf", "W3", ours.Protobuf.Name, 1024, rateCells},
		{"`Ask` per second, 1,024 in flight", "W3", ours.Ask.Name, 1024, rateCells},
		{"`Read` per second, 1,024 in flight", "R3", ours.JSON.Name, 1024, rateCells},
		{
			"failover when the leader's process is killed", "failover", ours.Client.Name, 1,
			failoverCells,
		},
	}
}

func rateCells(own *Series, all []*Series) []string {
	peer, rate := fastest(own.isLikePeer)(all), medianOf(perSecond, format.Significant)
	if peer == nil {
		return nil
	}
	return []string{rate(own, all), withLibrary(rate(peer, all), peer), ratioToLikePeer(own, all)}
}

// failoverCells has no ratio, which would mostly show the election timeout of the other library.
func failoverCells(own *Series, all []*Series) []string {
	peer, pause := lowest(failoverMicros, isLibrary)(all), medianOf(failoverMicros, format.Micros)
	if peer == nil {
		return nil
	}
	return []string{pause(own, all), withLibrary(pause(peer, all), peer), ""}
}

// withLibrary adds the name of a peer's library to its figure, without the variant.
func withLibrary(figure string, peer *Series) string {
	for prefix, library := range map[string]string{
		"etcd-io/raft": "etcd-io/raft", "hashicorp-": "hashicorp/raft", "dragonboat-": "dragonboat",
	} {
		if strings.HasPrefix(peer.Contender, prefix) {
			return figure + " (" + library + ")"
		}
	}
	return figure + " (" + peer.Contender + ")"
}

// WriteSummary replaces those cells of a page's table for which a report has figures.
func WriteSummary(name string, r Report) error {
	if r.Model != nil && r.Model.Model != cloud.BetweenZones {
		return nil // the table has no column for it
	}
	page, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	lines := strings.Split(string(page), "\n")
	for _, h := range headlines() {
		texts, start := h.texts(good(r)), "| "+h.title+" |"
		if texts == nil {
			continue
		}
		isRow := func(line string) bool { return strings.HasPrefix(line, start) }
		k := slices.IndexFunc(lines, isRow)
		if k < 0 {
			return fmt.Errorf("-summary: %s lacks a row: add a line that begins with %q",
				name, start)
		}
		old := strings.Split(strings.TrimSuffix(lines[k][len(start)+1:], " |"), " | ")
		if len(old) != len(texts)+1 {
			return fmt.Errorf("-summary: the row %q of %s has %d figures, want %d",
				h.title, name, len(old), len(texts)+1)
		}
		if r.Model == nil {
			texts = append(texts, old[len(texts)])
		} else {
			texts = append(old[:len(texts)], modelCell(texts))
		}
		lines[k] = start + " " + strings.Join(texts, " | ") + " |"
	}
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o644)
}

// modelCell condenses the cells of a headline to raftactor's figure and the ratio.
func modelCell(cells []string) string {
	own, ratio := cells[0], cells[2]
	if ratio == "" {
		return own
	}
	return own + " (" + ratio + ")"
}

// texts returns the texts of the row from the first cell of the run that fits, or nil.
func (h headline) texts(all []*Series) []string {
	for _, others := range GroupBy(all, func(s *Series) workload.Cell { return s.Cell }) {
		c, own := others[0].Cell, SeriesNamed(others, h.contender)
		if own == nil || c.Workload != h.workload || c.Outstanding != h.outstanding ||
			c.PayloadBytes != tally.CommandBytesMin {
			continue
		}
		if texts := h.cells(own, others); texts != nil {
			return texts
		}
	}
	return nil
}
