package report

import (
	"golang.org/x/perf/benchmath"

	"example.com/raftactor/bench/internal/format"
	"example.com/raftactor/bench/internal/workload"
)

// A figure is the median over the rounds, and what they spread.
type figure struct {
	median, least, most float64
	sample              *benchmath.Sample
}

// figureOf gathers one figure of each round; there is at least one.
func figureOf(rounds []workload.Measurement, of func(workload.Measurement) float64) figure {
	var all []float64
	for _, m := range rounds {
		all = append(all, of(m))
	}
	sample := benchmath.NewSample(all, &benchmath.DefaultThresholds) // sorts the values
	return figure{
		median: benchmath.AssumeNothing.Summary(sample, 0.95).Center,
		least:  sample.Values[0], most: sample.Values[len(all)-1], sample: sample,
	}
}

// chanceLegend explains the result of ratioTo.
const chanceLegend = "~ marks a ratio that may be chance (Mann-Whitney U test, p > 0.05)."

// ratioTo returns the ratio of the medians, or "" if there is none.
func (f figure) ratioTo(other figure) string {
	if other.median == 0 {
		return ""
	}
	text := format.Ratio(f.median / other.median)
	if test := benchmath.AssumeNothing.Compare(f.sample, other.sample); test.P > test.Alpha {
		text += " ~"
	}
	return text
}

// pairedLegend explains the result of pairedRatio.
const pairedLegend = "A ratio is the median of the rounds' own ratios, and ~ marks one whose " +
	"95 % confidence interval includes 1."

// pairedRatio returns the median of the ratios within each round, or "" if there is none.
func pairedRatio(own, other []workload.Measurement, of func(workload.Measurement) float64) string {
	var ratios []float64
	for k := range min(len(own), len(other)) {
		if of(other[k]) > 0 {
			ratios = append(ratios, of(own[k])/of(other[k]))
		}
	}
	if len(ratios) == 0 {
		return ""
	}
	sample := benchmath.NewSample(ratios, &benchmath.DefaultThresholds)
	summary := benchmath.AssumeNothing.Summary(sample, 0.95)
	if summary.Lo <= 1 && 1 <= summary.Hi {
		return format.Ratio(summary.Center) + " ~"
	}
	return format.Ratio(summary.Center)
}
