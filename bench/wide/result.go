package main

import (
	"fmt"
	"slices"
	"strings"
)

// nameColumns is the width of the longest name of a row.
const nameColumns = 46

// A result contains the samples of a row, and those of its baseline in the same rounds. If baseline
// is empty, the row was measured alone, or as a baseline itself.
type result struct {
	name, baseline      string
	samples, ofBaseline []sample
}

// A figure is one number of a sample.
type figure func(sample) float64

func cpu(s sample) float64            { return s.cpu }
func wall(s sample) float64           { return s.wall }
func allocations(s sample) float64    { return s.allocations }
func allocatedBytes(s sample) float64 { return s.bytes }
func longestCommand(s sample) float64 { return float64(s.longestCommand) }

func (r result) median(f figure) float64 {
	var all []float64
	for _, s := range r.samples {
		all = append(all, f(s))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// ratio returns the median and the range of the rounds' ratios, or nothing without a baseline.
func (r result) ratio(f figure) (median, spread string) {
	if r.baseline == "" {
		return "", ""
	}
	var all []float64
	for round, s := range r.samples {
		all = append(all, f(s)/f(r.ofBaseline[round]))
	}
	slices.Sort(all)
	return fmt.Sprintf("%.2f", all[len(all)/2]), fmt.Sprintf("(%.2f-%.2f)", all[0], all[len(all)-1])
}

// pause returns the median of the rounds' longest commands, or nothing if no commands have run.
func (r result) pause() string {
	if longest := r.median(longestCommand); longest > 0 {
		return duration(longest)
	}
	return ""
}

func printHeading() {
	printLine("row", "CPU", "wall", "allocs", "bytes", "CPU/base", "(range)", "wall/base",
		"baseline")
}

func (r result) print() {
	cpuRatio, spread := r.ratio(cpu)
	wallRatio, _ := r.ratio(wall)
	remark := r.baseline
	if pause := r.pause(); pause != "" {
		remark += "; longest command " + pause
	}
	printLine(r.name, duration(r.median(cpu)), duration(r.median(wall)),
		fmt.Sprintf("%.1f", r.median(allocations)), fmt.Sprintf("%.0f", r.median(allocatedBytes)),
		cpuRatio, spread, wallRatio, remark)
}

func printLine(name, cpu, wall, allocations, bytes, cpuRatio, spread, wallRatio, remark string) {
	line := fmt.Sprintf("%-*s %9s %9s %9s %9s %8s %-15s %9s  %s",
		nameColumns, name, cpu, wall, allocations, bytes, cpuRatio, spread, wallRatio, remark)
	fmt.Println(strings.TrimSpace(line))
}

// duration formats a time with three digits.
func duration(nanoseconds float64) string {
	amount := nanoseconds
	for _, unit := range []string{"ns", "µs", "ms"} {
		if amount < 999.5 {
			return fmt.Sprintf("%.3g %s", amount, unit)
		}
		amount /= 1000
	}
	return fmt.Sprintf("%.3g s", amount)
}
