package main

import (
	"fmt"

	"golang.org/x/perf/benchmath"
)

// A figure is the median over the rounds, and what they spread.
type figure struct {
	median, least, most float64
	sample              *benchmath.Sample
}

// figureOf gathers one figure of each round; there is at least one.
func figureOf(rounds []measurement, of func(measurement) float64) figure {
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

// A verdict compares a contender with the best of some others.
type verdict struct {
	ratio float64 // of the medians
	test  benchmath.Comparison
}

// verdictLegend explains the result of String.
const verdictLegend = "~ marks a ratio that may be chance (Mann-Whitney U test, p > 0.05), " +
	"as any may with fewer than 4 rounds."

func (v verdict) String() string {
	if v.test.P > v.test.Alpha {
		return fmt.Sprintf("%.2f ~", v.ratio)
	}
	return fmt.Sprintf("%.2f", v.ratio)
}

func perSecond(m measurement) float64 { return m.PerSecond }

// against compares throughput with the best contender of a role in the same
// cell, this one itself excepted. There may be none.
func against(s *series, cellmates []*series, r role) (verdict, bool) {
	own := figureOf(s.Rounds, perSecond)
	var best *figure
	for _, other := range cellmates {
		if other == s || roleOf(other.Contender) != r {
			continue
		}
		if f := figureOf(other.Rounds, perSecond); best == nil || f.median > best.median {
			best = &f
		}
	}
	if best == nil || best.median == 0 {
		return verdict{}, false
	}
	test := benchmath.AssumeNothing.Compare(own.sample, best.sample)
	return verdict{ratio: own.median / best.median, test: test}, true
}
