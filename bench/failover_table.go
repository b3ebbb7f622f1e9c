package main

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// isFailover reports whether a series is of the workload failover.
func isFailover(s *series) bool { return workloadNamed(s.Cell.Workload).kind == inFailover }

// failoverTable writes the table of the workload failover, the same in text and in Markdown.
func failoverTable(w io.Writer, all []*series) {
	rounds := 0
	syncs := newLatencies()
	fmt.Fprintf(w, "| %-57s | median | maximum |\n|%s|-------:|--------:|\n",
		"Milliseconds without writes", strings.Repeat("-", 59))
	for _, name := range byRole(all) {
		for _, s := range all {
			if s.Contender != name {
				continue
			}
			f := figureOf(s.Rounds, func(m measurement) float64 { return m.FailoverMillis })
			title := fmt.Sprintf("%s: %s", titleOf(name), s.Cell.Scenario)
			fmt.Fprintf(w, "| %-57s | %6s | %7s |\n", title, millis(f.median), millis(f.most))
			rounds = max(rounds, len(s.Rounds))
			for _, m := range s.Rounds {
				for _, micros := range m.SyncMicros {
					recordLatency(syncs, time.Duration(micros*1e3))
				}
			}
		}
	}
	fmt.Fprintf(w, "\n%d rounds, from the signal to the first acknowledged write in a later term.\n"+
		"The client writes by way of a follower.\nA sync of the disk (fdatasync of 4 KiB) took "+
		"%s ms (p50) and %s ms (p99) in these rounds.\n\n",
		rounds, millis(percentileMicros(syncs, 50)/1e3), millis(percentileMicros(syncs, 99)/1e3))
}

// millis has decimals only where they count.
func millis(ms float64) string {
	switch {
	case ms >= 100:
		return grouped(int(ms + 0.5))
	case ms >= 1:
		return fmt.Sprintf("%.1f", ms)
	}
	return fmt.Sprintf("%.2f", ms)
}
