package report

import (
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"text/template"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/format"
)

// ChartWorkload is the workload that the chart shows.
const ChartWorkload = "W3"

// ErrNoChart reports that a run lacks the workload of the chart.
var ErrNoChart = errors.New("-chart needs results of the workload " + ChartWorkload)

// A chart compares the throughput of libraries. It has a panel for each number of commands in
// flight.
type chart struct {
	Cores, PayloadBytes int
	Libraries           []library
	Panels              []panel
	Model               *ModelInfo
}

// A library is a row of the chart.
type library struct {
	Name string
	Own  bool
	// contenders is a pattern of path.Match.
	contenders string
}

var chartLibraries = []library{
	{"raftactor, Value.Propose", true, ours.JSON.Name},
	{"raftactor, Value.Submit", true, ours.Submit.Name},
	{"etcd-io/raft", false, "etcd-io/raft*"},
	{"hashicorp/raft", false, "hashicorp-*"},
	{"dragonboat", false, "dragonboat-*"},
}

// A panel has a bar for each library, on a linear scale of its own.
type panel struct {
	Outstanding int
	Bars        []bar
	most        float64 // of all bars
}

// A bar has the commits per second of a library's fastest contender.
type bar struct{ Median, Least, Most float64 }

// panelWidth leaves room for the figure beside a bar, in pixels.
const panelWidth = 140

// Width returns the length of a rate in pixels.
func (p panel) Width(perSecond float64) string {
	return fmt.Sprintf("%.1f", panelWidth*perSecond/p.most)
}

// WriteChart writes the chart of RESULTS.md as SVG.
func WriteChart(name string, r Report) error {
	c, err := newChart(r)
	if err != nil {
		return err
	}
	var text strings.Builder
	if err := chartTemplate.Execute(&text, c); err != nil {
		return err
	}
	return os.WriteFile(name, []byte(text.String()), 0o644)
}

// newChart returns the chart of the smallest commands in a report.
func newChart(r Report) (chart, error) {
	all := slices.DeleteFunc(good(r),
		func(s *Series) bool { return s.Cell.Workload != ChartWorkload })
	if len(all) == 0 {
		return chart{}, ErrNoChart
	}
	c := chart{Cores: r.Machine.Cores, PayloadBytes: math.MaxInt, Libraries: chartLibraries}
	c.Model = r.Model
	for _, s := range all {
		c.PayloadBytes = min(c.PayloadBytes, s.Cell.PayloadBytes)
	}
	cells := map[int][]*Series{} // by the number of commands in flight
	for _, s := range all {
		if s.Cell.PayloadBytes == c.PayloadBytes {
			cells[s.Cell.Outstanding] = append(cells[s.Cell.Outstanding], s)
		}
	}
	for _, outstanding := range slices.Sorted(maps.Keys(cells)) {
		c.Panels = append(c.Panels, newPanel(outstanding, cells[outstanding]))
	}
	return c, nil
}

func newPanel(outstanding int, cell []*Series) panel {
	p := panel{Outstanding: outstanding, Bars: make([]bar, len(chartLibraries)), most: 1}
	for i, l := range chartLibraries {
		for _, s := range cell {
			f := figureOf(s.Rounds, perSecond)
			matches, _ := path.Match(l.contenders, s.Contender) // the patterns are valid
			if matches && f.median > p.Bars[i].Median {
				p.Bars[i] = bar{f.median, f.least, f.most}
			}
		}
		p.most = max(p.most, p.Bars[i].Most)
	}
	return p
}

//go:embed chart.svg.tmpl
var chartText string

var chartTemplate = template.Must(template.New("chart").Funcs(template.FuncMap{
	"grouped": format.Grouped, "rate": format.ThreeDigits,
	"x": func(panel int) int { return 224 + 206*panel },
	"y": func(library int) int { return 106 + 28*library },
}).Parse(chartText))
