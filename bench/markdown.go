package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// marks returns the lines of a page between which the results of a section stand.
func marks(section string) (begin, end string) {
	return "<!-- begin " + section + " -->\n", "<!-- end " + section + " -->\n"
}

// writeMarkdown writes the tables to a file, or to standard output if that is "-". In a page that
// marks its results, it replaces only these.
func writeMarkdown(name, section string, r report, stdout io.Writer) error {
	resultsBegin, resultsEnd := marks(section)
	var text strings.Builder
	renderMarkdown(&text, r)
	if name == "-" {
		_, err := io.WriteString(stdout, text.String()+markdownSettings(r))
		return err
	}
	var page []byte
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		if page, err = os.ReadFile(name); err != nil {
			return err
		}
	}
	before, rest, isPage := strings.Cut(string(page), resultsBegin)
	if !isPage && strings.Contains(string(page), "<!-- begin ") {
		return fmt.Errorf("-markdown: %s has no section %s: add %q", name, section, resultsBegin+resultsEnd)
	}
	if !isPage {
		return os.WriteFile(name, []byte(text.String()+markdownSettings(r)), 0o644)
	}
	_, after, hasEnd := strings.Cut(rest, resultsEnd)
	if !hasEnd {
		return fmt.Errorf("-markdown: the results in %s have no end: add %q", name, resultsEnd)
	}
	results := resultsBegin + "\n" + text.String() + "\n" + resultsEnd
	return os.WriteFile(name, []byte(before+results+after), 0o644)
}

// renderMarkdown shows what users compare first: throughput, a table for each payload, one for reads, and idle groups. The
// rest of a report is what render shows.
func renderMarkdown(w io.Writer, r report) {
	var payloads []int
	var reads, idle, failovers []*series
	writes := map[int][]*series{}
	for _, s := range good(r) {
		switch load, bytes := workloadNamed(s.Cell.Workload), s.Cell.PayloadBytes; {
		case load.rows != nil:
		case load.idle:
			idle = append(idle, s)
		case load.kind == inFailover:
			failovers = append(failovers, s)
		case load.reads:
			reads = append(reads, s)
		default:
			if writes[bytes] == nil {
				payloads = append(payloads, bytes)
			}
			writes[bytes] = append(writes[bytes], s)
		}
	}
	for _, bytes := range payloads {
		fmt.Fprintf(w, "Thousand commands of %s bytes committed per second, by how many are outstanding:\n\n", grouped(bytes))
		markdownRates(w, writes[bytes])
		markdownCosts(w, writes[bytes])
	}
	if len(reads) > 0 {
		fmt.Fprint(w, "Thousand linearizable reads on the leader per second:\n\n")
		markdownRates(w, reads)
		markdownCosts(w, reads)
	}
	if len(idle) > 0 {
		fmt.Fprintf(w, "%s idle groups of three replicas, in one process (W5):\n\n", grouped(idle[0].Cell.Groups))
		markdownIdle(w, idle)
	}
	if len(failovers) > 0 {
		failoverTable(w, failovers)
	}
	renderSheets(w, r)
	markdownNotes(w, r)
}

// good are the series of a report that have figures.
func good(r report) []*series {
	var all []*series
	for _, s := range r.Series {
		if len(s.Rounds) > 0 && s.Error == "" {
			all = append(all, s)
		}
	}
	return all
}

// A column of a table of rates is a workload with so many outstanding.
type column struct {
	workload    string
	outstanding int
}

// markdownRates has a row for each contender, raftactor's first, and rows of ratios below them.
func markdownRates(w io.Writer, all []*series) {
	row := markdownHead(w, all)
	names := byRole(all)
	for _, name := range names {
		row(titleOf(name), ofContender(name, func(s *series) string { return rate(median(s, perSecond)) }))
	}
	for _, name := range names {
		if roleOf(name) == roleOwn {
			row(name+" / best library", func(cell []*series) string { return ratio(name, cell, rolePeer) })
		}
	}
	isFloor := func(name string) bool { return roleOf(name) == roleFloor }
	if slices.Contains(names, ownName) && slices.ContainsFunc(names, isFloor) {
		row("raftactor / floor", func(cell []*series) string { return ratio(ownName, cell, roleFloor) })
	}
	fmt.Fprintln(w)
}

// markdownCosts has the columns of markdownRates.
func markdownCosts(w io.Writer, all []*series) {
	fmt.Fprint(w, "Microseconds of CPU / allocations for each of them, in all three replicas together:\n\n")
	row := markdownHead(w, all)
	for _, name := range byRole(all) {
		row(titleOf(name), ofContender(name, func(s *series) string {
			return significant(median(s, func(m measurement) float64 { return m.CPUMicros })) + " / " +
				significant(median(s, func(m measurement) float64 { return m.Allocations }))
		}))
	}
	fmt.Fprintln(w)
}

// A showCell returns the text for the series of one cell.
type showCell func(cell []*series) string

func ofContender(name string, show func(*series) string) showCell {
	return func(cell []*series) string {
		if s := seriesNamed(cell, name); s != nil {
			return show(s)
		}
		return ""
	}
}

// markdownHead begins a table with a column for each cell, and returns a function that adds a row.
func markdownHead(w io.Writer, all []*series) (row func(title string, show showCell)) {
	var columns []column
	cells := map[column][]*series{}
	for _, s := range all {
		c := column{s.Cell.Workload, s.Cell.Outstanding}
		if cells[c] == nil {
			columns = append(columns, c)
		}
		cells[c] = append(cells[c], s)
	}
	fmt.Fprint(w, "| |")
	for i, c := range columns {
		if i == 0 || columns[i-1].workload != c.workload {
			fmt.Fprintf(w, " %s:", c.workload)
		}
		fmt.Fprintf(w, " %s |", grouped(c.outstanding))
	}
	fmt.Fprintf(w, "\n|---|%s\n", strings.Repeat("---:|", len(columns)))
	return func(title string, show showCell) {
		fmt.Fprintf(w, "| %s |", title)
		for _, c := range columns {
			fmt.Fprintf(w, " %s |", show(cells[c]))
		}
		fmt.Fprintln(w)
	}
}

// rate is in thousands, as thousands has it, and 1,240 where that has 1240.
func rate(perSecond float64) string {
	if perSecond < 1e6 {
		return thousands(perSecond)
	}
	return grouped(int(math.Round(perSecond / 1000)))
}

// ratio is that of a contender to the best of a role, in one cell.
func ratio(name string, cell []*series, to role) string {
	own := seriesNamed(cell, name)
	if own == nil {
		return ""
	}
	v, found := against(own, cell, to)
	if !found {
		return ""
	}
	return v.String()
}

// markdownIdle has a row for each contender.
func markdownIdle(w io.Writer, all []*series) {
	fmt.Fprint(w, "| | % of a core, all groups | KiB per group | goroutines per group |\n|---|---:|---:|---:|\n")
	for _, name := range byRole(all) {
		s := seriesNamed(all, name)
		fmt.Fprintf(w, "| %s | %.1f | %.1f | %.1f |\n", titleOf(name),
			median(s, func(m measurement) float64 { return m.IdleCPUPercent }),
			median(s, func(m measurement) float64 { return m.BytesPerGroup })/1024,
			median(s, func(m measurement) float64 { return m.GoroutinesPerGroup }))
	}
	fmt.Fprintln(w)
}

// markdownNotes says what the columns are, what is missing, and where this was.
func markdownNotes(w io.Writer, r report) {
	var loads []string
	rated := slices.DeleteFunc(good(r), hasOwnNotes)
	for _, s := range rated {
		if about := s.Cell.Workload + " is " + workloadNamed(s.Cell.Workload).about; !slices.Contains(loads, about) {
			loads = append(loads, about)
		}
	}
	if len(rated) > 0 {
		fmt.Fprintf(w, "%s.\n%s\n%s\n\n", strings.Join(loads, ".\n"), roundsNote(rated), verdictLegend)
	}
	for _, s := range r.Series {
		if reason, _, _ := strings.Cut(s.Error, "\n"); reason != "" {
			reason = strings.TrimSuffix(reason, "; its log ends with:")
			fmt.Fprintf(w, "%s has failed in %v: %s.\n\n", s.Contender, s.Cell, reason)
		}
	}
	fmt.Fprintf(w, "`%s`\non %v.\n", r.Command, r.Machine)
}

// hasOwnNotes reports whether the table of a series names its rounds itself.
func hasOwnNotes(s *series) bool { return isFailover(s) || s.Cell.hasRows() }

// roundsNote names the number of rounds. A run that has reached its limit may have two.
func roundsNote(all []*series) string {
	least, most := math.MaxInt, 0
	for _, s := range all {
		least, most = min(least, len(s.Rounds)), max(most, len(s.Rounds))
	}
	switch {
	case most == 1:
		return "One round."
	case least < most:
		return fmt.Sprintf("Medians of %d to %d rounds.", least, most)
	}
	return fmt.Sprintf("Medians of %d rounds.", most)
}

// markdownSettings lists the set-up of each contender.
func markdownSettings(r report) string {
	text := "\n"
	for _, name := range byRole(good(r)) {
		if c, err := contenderNamed(name); err == nil {
			text += fmt.Sprintf("- %s: %s.\n", name, strings.TrimSuffix(c.settings, "."))
		}
	}
	return text
}

// byRole are the names of contenders: raftactor, the libraries, the floors, and null, otherwise in order.
func byRole(all []*series) []string {
	var names []string
	for _, s := range all {
		if !slices.Contains(names, s.Contender) {
			names = append(names, s.Contender)
		}
	}
	order := []role{roleOwn, rolePeer, roleFloor, roleNull}
	slices.SortStableFunc(names, func(a, b string) int {
		return slices.Index(order, roleOf(a)) - slices.Index(order, roleOf(b))
	})
	return names
}

func titleOf(name string) string {
	if roleOf(name) == roleOwn {
		return "**" + name + "**"
	}
	return name
}

func seriesNamed(all []*series, name string) *series {
	i := slices.IndexFunc(all, func(s *series) bool { return s.Contender == name })
	if i < 0 {
		return nil
	}
	return all[i]
}

// grouped writes 1024 as 1,024.
func grouped(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
