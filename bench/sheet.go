package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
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

// renderSheets writes a sheet for each cell with rows, the same in text and in Markdown.
func renderSheets(w io.Writer, r report) {
	var cells []cell
	var all []*series
	columns := map[cell][]*series{}
	for _, s := range good(r) {
		if !s.Cell.hasRows() {
			continue
		}
		if columns[s.Cell] == nil {
			cells = append(cells, s.Cell)
		}
		columns[s.Cell], all = append(columns[s.Cell], s), append(all, s)
	}
	for _, c := range cells {
		renderSheet(w, c, columns[c])
	}
	if len(all) > 0 {
		fmt.Fprintf(w, "%s\n\n", roundsNote(all))
	}
	var notes []string
	for _, s := range r.Series {
		note := ""
		if s.Absent != "" {
			note = fmt.Sprintf("%s was left out: %s.", s.Contender, s.Absent)
		} else if len(s.Rounds) > 0 && s.Rounds[0].Version != "" {
			note = fmt.Sprintf("%s has the version %s.", s.Contender, s.Rounds[0].Version)
		}
		if note != "" && !slices.Contains(notes, note) {
			notes = append(notes, note)
			fmt.Fprintf(w, "%s\n\n", note)
		}
	}
}

// renderSheet has a last column of ratios if it compares two contenders of different libraries.
func renderSheet(w io.Writer, c cell, columns []*series) {
	_, size, _ := strings.Cut(c.String(), ", ")
	head := []string{size}
	for _, s := range columns {
		head = append(head, s.Contender)
	}
	compares := len(columns) == 2 && workloadNamed(c.Workload).kind != inState
	if compares {
		head = append(head, "ratio")
	}
	lines := [][]string{head}
	for _, r := range workloadNamed(c.Workload).rows {
		line := []string{r.title}
		for _, s := range columns {
			line = append(line, r.show(s))
		}
		if compares {
			line = append(line, r.ratio(columns[0], columns[1]))
		}
		lines = append(lines, line)
	}
	writeAligned(w, lines)
}

// medianOf returns the median of the rounds with the figure, and reports whether most have it.
func (r row) medianOf(s *series) (float64, bool) {
	var rounds []measurement
	for _, m := range s.Rounds {
		if _, ok := m.Figures[r.key]; ok {
			rounds = append(rounds, m)
		}
	}
	if 2*len(rounds) <= len(s.Rounds) {
		return 0, false
	}
	return figureOf(rounds, func(m measurement) float64 { return m.Figures[r.key] }).median, true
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
	value, ok := r.medianOf(s)
	switch {
	case !ok:
		return reason
	case missing > 0:
		return fmt.Sprintf("%s (%s in %d of %d)", r.format(value), reason, missing, len(s.Rounds))
	}
	return r.format(value)
}

func (r row) ratio(own, other *series) string {
	a, hasOwn := r.medianOf(own)
	b, hasOther := r.medianOf(other)
	if !hasOwn || !hasOther || b == 0 {
		return ""
	}
	return asRatio(a / b)
}

// writeAligned writes a table in Markdown. The first line is its head.
func writeAligned(w io.Writer, lines [][]string) {
	widths := make([]int, len(lines[0]))
	for _, line := range lines {
		for i, text := range line {
			widths[i] = max(widths[i], len([]rune(text)))
		}
	}
	for number, line := range lines {
		fmt.Fprintf(w, "| %-*s |", widths[0], line[0])
		for i, text := range line[1:] {
			fmt.Fprintf(w, " %*s |", widths[i+1], text)
		}
		if number == 0 {
			fmt.Fprintf(w, "\n|%s|", strings.Repeat("-", widths[0]+2))
			for _, width := range widths[1:] {
				fmt.Fprintf(w, "%s:|", strings.Repeat("-", width+1))
			}
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w)
}

// significant has three digits that count, and at most two decimals.
func significant(x float64) string {
	switch {
	case x >= 100:
		return threeDigits(x)
	case x >= 10:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case x == 0:
		return "0"
	}
	return strconv.FormatFloat(x, 'f', 2, 64)
}

func asCount(x float64) string { return grouped(int(math.Round(x))) }

func asRatio(x float64) string { return fmt.Sprintf("%.2f", x) }

func asTime(seconds float64) string {
	switch {
	case seconds >= 1:
		return significant(seconds) + " s"
	case seconds >= 1e-3:
		return significant(seconds*1e3) + " ms"
	}
	return significant(seconds*1e6) + " µs"
}

// asBytes shows no negative size, which is noise in a difference of two.
func asBytes(bytes float64) string {
	if bytes >= 1e6 {
		return significant(bytes/1e6) + " MB"
	}
	return significant(max(bytes, 0)/1e3) + " KB"
}
