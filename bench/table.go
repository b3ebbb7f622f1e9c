package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/page"
)

// render shows all of a report, for a terminal.
func render(w io.Writer, r report) {
	renderReport(w, r, slices.Concat(loadMetrics, loadDetails))
	fmt.Fprintln(w, "README.md has the method, and the set-up of each contender.")
}

// renderMarkdown leaves out the details that only a developer needs.
func renderMarkdown(w io.Writer, r report) { renderReport(w, r, loadMetrics) }

func renderReport(w io.Writer, r report, ofLoads []metric) {
	if r.Model != nil {
		fmt.Fprintf(w, "%s\n\n", r.Model.heading())
	}
	for _, all := range groupBy(good(r), func(s *series) string { return s.Cell.Workload }) {
		load := workloadNamed(all[0].Cell.Workload)
		if load.rows != nil {
			renderSheets(w, all)
			continue
		}
		slices.SortStableFunc(all, func(a, b *series) int {
			return cmp.Compare(roleOf(a.Contender), roleOf(b.Contender))
		})
		if load.columns != nil {
			renderList(w, all, load.columns)
		} else {
			renderLoads(w, all, ofLoads)
		}
	}
	for _, note := range notes(r) {
		fmt.Fprintf(w, "%s\n\n", page.Wrap(note))
	}
	fmt.Fprintln(w, page.Origin(r.Command, r.Machine, r.Commit))
}

// renderList writes one table, with a row for each series and a column for each metric.
func renderList(w io.Writer, all []*series, columns []metric) {
	lines := [][]string{{all[0].Cell.heading()}}
	for _, m := range columns {
		lines[0] = append(lines[0], m.title)
	}
	for _, s := range all {
		line := []string{s.title()}
		for _, m := range columns {
			line = append(line, m.show(s, all))
		}
		lines = append(lines, line)
	}
	writeAligned(w, lines)
}

// renderLoads writes a table for each metric and size of commands, with a column for each number
// in flight. If there is only one such number, the sizes are the columns.
func renderLoads(w io.Writer, all []*series, metrics []metric) {
	size := func(s *series) string { return grouped(s.Cell.PayloadBytes) + " bytes" }
	inFlight := func(s *series) string { return grouped(s.Cell.Outstanding) + " in flight" }
	block, column := size, inFlight
	load := workloadNamed(all[0].Cell.Workload)
	if load.reads {
		block = func(*series) string { return "linearizable reads on the leader" }
	} else if len(groupBy(all, inFlight)) == 1 {
		block, column = inFlight, size
	}
	for _, all := range groupBy(all, block) {
		fmt.Fprintf(w, "%s (%s), %s:\n\n", load.name, load.about, block(all[0]))
		for _, m := range metrics {
			renderMetric(w, all, m, column)
		}
	}
}

// renderMetric writes a table with a row for each contender that has the metric, if any has.
func renderMetric(w io.Writer, all []*series, m metric, column func(*series) string) {
	cells, lines := groupBy(all, column), [][]string{{m.title}}
	for _, cell := range cells {
		lines[0] = append(lines[0], column(cell[0]))
	}
	for _, own := range groupBy(all, (*series).title) {
		texts := make([]string, len(cells))
		for i, cell := range cells {
			if s := seriesNamed(cell, own[0].Contender); s != nil {
				texts[i] = m.show(s, cell)
			}
		}
		if slices.Max(texts) != "" && !own[0].IsBaseline {
			lines = append(lines, append([]string{own[0].title()}, texts...))
		}
	}
	if len(lines) > 1 {
		writeAligned(w, lines)
	}
}

// notes returns the paragraphs below the tables, each one once.
func notes(r report) (all []string) {
	add := func(format string, args ...any) {
		if note := fmt.Sprintf(format, args...); !slices.Contains(all, note) {
			all = append(all, note)
		}
	}
	if measured := good(r); len(measured) > 0 {
		add("%s", roundsNote(measured))
	}
	if r.Model != nil {
		add("%s", r.Model.note())
	}
	for _, s := range r.Series {
		switch reason, _, _ := strings.Cut(s.Error, "\n"); {
		case reason != "":
			reason = strings.TrimSuffix(reason, "; its log ends with:")
			add("%s has failed in %v: %s.", s.Contender, s.Cell, reason)
		case s.Absent != "":
			add("%s was left out: %s.", s.Contender, s.Absent)
		case s.Timeouts > 0:
			add("%s", s.timeoutNote())
		case len(s.Rounds) > 0 && s.Rounds[0].Version != "":
			add("%s has the version %s.", s.Contender, s.Rounds[0].Version)
		case isApart(s):
			add(apartNote)
		}
		if len(s.Rounds) > 0 && s.Rounds[0].HasRandomArrivals {
			add("The requests of a fixed load arrive at random times.")
		}
	}
	return all
}

// roundsNote names the number of rounds. A run that has reached its limit may have two.
func roundsNote(all []*series) string {
	least, most, legend := math.MaxInt, 0, ""
	for _, s := range all {
		least, most = min(least, len(s.Rounds)), max(most, len(s.Rounds))
		if k := workloadNamed(s.Cell.Workload).kind; k != inState && k != inFailover &&
			k != inDistance {
			legend = chanceLegend
		}
		if s.IsSliced {
			legend = pairedLegend
		}
	}
	switch {
	case most == 1:
		return "One round. " + legend
	case least < most:
		return fmt.Sprintf("Medians of %d to %d rounds. %s", least, most, legend)
	}
	return fmt.Sprintf("Medians of %d rounds. %s", most, legend)
}

// good are the series of a report that have figures.
func good(r report) []*series {
	return slices.DeleteFunc(slices.Clone(r.Series), func(s *series) bool {
		return len(s.Rounds) == 0 || s.Error != ""
	})
}

// groupBy returns the series of each key, in the order of their first appearance.
func groupBy[K comparable](all []*series, key func(*series) K) (groups [][]*series) {
	indexes := map[K]int{}
	for _, s := range all {
		if _, ok := indexes[key(s)]; !ok {
			indexes[key(s)], groups = len(groups), append(groups, nil)
		}
		groups[indexes[key(s)]] = append(groups[indexes[key(s)]], s)
	}
	return groups
}

func seriesNamed(all []*series, name string) *series {
	i := slices.IndexFunc(all, func(s *series) bool { return s.Contender == name })
	if i < 0 {
		return nil
	}
	return all[i]
}

// title names the row of a series.
func (s *series) title() string {
	name := s.Contender
	if roleOf(name) == roleOwn {
		name = "**" + name + "**"
	}
	switch {
	case s.Cell.Scenario != "":
		return fmt.Sprintf("%s: %s", name, s.Cell.Scenario)
	case s.Cell.Keys > 0:
		return grouped(s.Cell.Keys) + " keys"
	}
	return name
}

// heading names the list that has the series of a cell.
func (c cell) heading() string {
	switch {
	case c.Scenario != "":
		return "time without writes"
	case c.PerSecond > 0:
		return grouped(c.PerSecond) + " writes a second"
	}
	return grouped(c.Groups) + " idle groups"
}
