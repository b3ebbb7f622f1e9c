package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/format"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/page"
	"example.com/raftactor/bench/internal/workload"
)

// Render shows all of a report, for a terminal.
func Render(w io.Writer, r Report) {
	renderReport(w, r, slices.Concat(loadMetrics, loadDetails))
	fmt.Fprintln(w, "README.md has the method, and the set-up of each contender.")
}

// renderMarkdown leaves out the details that only a developer needs.
func renderMarkdown(w io.Writer, r Report) { renderReport(w, r, loadMetrics) }

func renderReport(w io.Writer, r Report, ofLoads []metric) {
	if r.Model != nil {
		fmt.Fprintf(w, "%s\n\n", r.Model.heading())
	}
	for _, all := range GroupBy(good(r), func(s *Series) string { return s.Cell.Workload }) {
		load := workload.Named(all[0].Cell.Workload)
		if load.Rows != nil {
			renderSheets(w, all)
			continue
		}
		slices.SortStableFunc(all, func(a, b *Series) int {
			return cmp.Compare(lineup.RoleOf(a.Contender), lineup.RoleOf(b.Contender))
		})
		if columns := listColumns[load.Name]; columns != nil {
			renderList(w, all, columns)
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
func renderList(w io.Writer, all []*Series, columns []metric) {
	lines := [][]string{{all[0].Cell.Heading()}}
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
	format.Table(w, lines)
}

// renderLoads writes a table for each metric and size of commands, with a column for each number
// in flight. If there is only one such number, the sizes are the columns.
func renderLoads(w io.Writer, all []*Series, metrics []metric) {
	size := func(s *Series) string { return format.Grouped(s.Cell.PayloadBytes) + " bytes" }
	inFlight := func(s *Series) string { return format.Grouped(s.Cell.Outstanding) + " in flight" }
	block, column := size, inFlight
	load := workload.Named(all[0].Cell.Workload)
	if load.Reads {
		block = func(*Series) string { return "linearizable reads on the leader" }
	} else if len(GroupBy(all, inFlight)) == 1 {
		block, column = inFlight, size
	}
	for _, all := range GroupBy(all, block) {
		fmt.Fprintf(w, "%s (%s), %s:\n\n", load.Name, load.About, block(all[0]))
		for _, m := range metrics {
			renderMetric(w, all, m, column)
		}
	}
}

// renderMetric writes a table with a row for each contender that has the metric, if any has.
func renderMetric(w io.Writer, all []*Series, m metric, column func(*Series) string) {
	cells, lines := GroupBy(all, column), [][]string{{m.title}}
	for _, cell := range cells {
		lines[0] = append(lines[0], column(cell[0]))
	}
	for _, own := range GroupBy(all, (*Series).title) {
		texts := make([]string, len(cells))
		for i, cell := range cells {
			if s := SeriesNamed(cell, own[0].Contender); s != nil {
				texts[i] = m.show(s, cell)
			}
		}
		if slices.Max(texts) != "" && !own[0].IsBaseline {
			lines = append(lines, append([]string{own[0].title()}, texts...))
		}
	}
	if len(lines) > 1 {
		format.Table(w, lines)
	}
}

// notes returns the paragraphs below the tables, each one once.
func notes(r Report) (all []string) {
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
func roundsNote(all []*Series) string {
	least, most, legend := math.MaxInt, 0, ""
	for _, s := range all {
		least, most = min(least, len(s.Rounds)), max(most, len(s.Rounds))
		k := workload.Named(s.Cell.Workload).Kind
		if k != workload.InState && k != workload.InFailover && k != workload.InDistance {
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

// title names the row of a series.
func (s *Series) title() string {
	name := s.Contender
	if lineup.RoleOf(name) == lineup.RoleOwn {
		name = "**" + name + "**"
	}
	switch {
	case s.Cell.Scenario != "":
		return fmt.Sprintf("%s: %s", name, s.Cell.Scenario)
	case s.Cell.Keys > 0:
		return format.Grouped(s.Cell.Keys) + " keys"
	}
	return name
}
