package main

import (
	"fmt"
	"io"
	"strings"
)

// A row is one figure of a workload that has many. Its table, a sheet, has a column for each
// contender.
type row struct {
	key, title string
	format     func(float64) string
}

// hasRows reports whether the results of a cell are shown as a sheet.
func (c cell) hasRows() bool { return workloadNamed(c.Workload).rows != nil }

func newFigures() measurement {
	return measurement{Figures: map[string]float64{}, Missing: map[string]string{}}
}

// renderSheets writes a sheet for each cell with rows.
func renderSheets(w io.Writer, all []*series) {
	for _, columns := range groupBy(all, func(s *series) cell { return s.Cell }) {
		renderSheet(w, columns[0].Cell, columns)
	}
}

// renderSheet ends with the ratios of each contender to the last one, if it compares libraries.
func renderSheet(w io.Writer, c cell, columns []*series) {
	_, size, _ := strings.Cut(c.String(), ", ")
	head := []string{size}
	for _, s := range columns {
		head = append(head, s.Contender)
	}
	kind := workloadNamed(c.Workload).kind
	compared, last := columns[:len(columns)-1], columns[len(columns)-1]
	if kind == inState || kind == inDistance {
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
	for _, r := range workloadNamed(c.Workload).rows {
		line := []string{r.title}
		for _, s := range columns {
			line = append(line, r.show(s))
		}
		for _, s := range compared {
			line = append(line, r.ratio(s, last))
		}
		lines = append(lines, line)
	}
	writeAligned(w, lines)
}

// figureOf returns the figure of the rounds that have it, and reports whether they are more than
// those that have failed to measure it.
func (r row) figureOf(s *series) (figure, bool) {
	var rounds []measurement
	failed := 0
	for _, m := range s.Rounds {
		if _, ok := m.Figures[r.key]; ok {
			rounds = append(rounds, m)
		} else if m.Missing[r.key] != "" {
			failed++
		}
	}
	if len(rounds) <= failed {
		return figure{}, false
	}
	return figureOf(rounds, func(m measurement) float64 { return m.Figures[r.key] }), true
}

// show returns the median, and the reason why rounds lack the figure.
func (r row) show(s *series) string {
	reason, missing := "", 0
	for _, m := range s.Rounds {
		if m.Missing[r.key] != "" {
			reason = m.Missing[r.key]
			missing++
		}
	}
	f, ok := r.figureOf(s)
	switch {
	case !ok:
		return reason
	case missing > 0:
		return fmt.Sprintf("%s (%s in %d of %d)", r.format(f.median), reason, missing, len(s.Rounds))
	}
	return r.format(f.median)
}

func (r row) ratio(own, other *series) string {
	a, hasOwn := r.figureOf(own)
	b, hasOther := r.figureOf(other)
	if !hasOwn || !hasOther {
		return ""
	}
	return a.ratioTo(b)
}
