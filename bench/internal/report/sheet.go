package report

import (
	"fmt"
	"io"
	"strings"

	"example.com/raftactor/bench/internal/format"
	"example.com/raftactor/bench/internal/workload"
)

// renderSheets writes a sheet for each cell with rows.
func renderSheets(w io.Writer, all []*Series) {
	for _, columns := range GroupBy(all, func(s *Series) workload.Cell { return s.Cell }) {
		renderSheet(w, columns[0].Cell, columns)
	}
}

// renderSheet ends with the ratios of each contender to the last one, if it compares libraries.
func renderSheet(w io.Writer, c workload.Cell, columns []*Series) {
	_, size, _ := strings.Cut(c.String(), ", ")
	head := []string{size}
	for _, s := range columns {
		head = append(head, s.Contender)
	}
	kind := workload.Named(c.Workload).Kind
	compared, last := columns[:len(columns)-1], columns[len(columns)-1]
	if kind == workload.InState || kind == workload.InDistance {
		compared = nil
	}
	for _, s := range compared {
		if len(compared) == 1 {
			head = append(head, "ratio")
		} else {
			head = append(head, "ratio of "+s.Contender)
		}
	}
	lines := [][]string{head}
	for _, r := range workload.Named(c.Workload).Rows {
		line := []string{r.Title}
		for _, s := range columns {
			line = append(line, showRow(r, s))
		}
		for _, s := range compared {
			line = append(line, rowRatio(r, s, last))
		}
		lines = append(lines, line)
	}
	format.Table(w, lines)
}

// rowFigure returns the figure of the rounds that have it, and reports whether they are more than
// those that have failed to measure it.
func rowFigure(r workload.Row, s *Series) (figure, bool) {
	var rounds []workload.Measurement
	failed := 0
	for _, m := range s.Rounds {
		if _, ok := m.Figures[r.Key]; ok {
			rounds = append(rounds, m)
		} else if m.Missing[r.Key] != "" {
			failed++
		}
	}
	if len(rounds) <= failed {
		return figure{}, false
	}
	return figureOf(rounds, func(m workload.Measurement) float64 { return m.Figures[r.Key] }), true
}

// showRow returns the median, and the reason why rounds lack the figure.
func showRow(r workload.Row, s *Series) string {
	reason, missing := "", 0
	for _, m := range s.Rounds {
		if m.Missing[r.Key] != "" {
			reason = m.Missing[r.Key]
			missing++
		}
	}
	f, ok := rowFigure(r, s)
	switch {
	case !ok:
		return reason
	case missing > 0:
		return fmt.Sprintf("%s (%s in %d of %d)", r.Format(f.median), reason, missing,
			len(s.Rounds))
	}
	return r.Format(f.median)
}

func rowRatio(r workload.Row, own, other *Series) string {
	a, hasOwn := rowFigure(r, own)
	b, hasOther := rowFigure(r, other)
	if !hasOwn || !hasOther {
		return ""
	}
	return a.ratioTo(b)
}
