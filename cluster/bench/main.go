//go:build unix

// Bench measures raftcluster beside Proto.Cluster's disthash, each in three processes on loopback.
// It needs about three minutes, and prints a table in Markdown.
//
//	go -C cluster run ./bench
package main

import (
	"flag"
	"fmt"
	"time"

	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/internal/harness/proctest"
)

func main() {
	if s, isChild := proctest.Settings[settings](); isChild {
		serve(s)
		return
	}
	lease := flag.Duration("lease", 3*time.Second, "the duration of leases")
	flag.Parse()
	proctest.RunProgram(func(t proctest.T) { compare(t, settings{Lease: *lease}) })
}

func compare(t proctest.T, usual settings) {
	disthash, eager, manyKinds := settings{UsesDisthash: true}, usual, usual
	eager.TakeOverWhenRefused, manyKinds.Kinds = true, 50

	fmt.Println("| | raftcluster | disthash |\n|---|---|---|")
	ours, theirs := found(t, usual), found(t, disthash)
	compareChanges(ours, theirs)
	compareCalls(ours, theirs)
	compareSizes(ours, theirs)
	ours.stop()
	theirs.stop()

	changeLarge("50 kinds", found(t, manyKinds), 20_000)
	changeLarge("500,000 grains", found(t, usual), 500_000)

	var kills []measure.Impact
	for _, s := range []settings{usual, disthash, eager} {
		c := found(t, s)
		kills = append(kills, c.underLoad(c.kill))
		c.stop()
	}
	row("`kill -9`: all grains answer after", "%.2f s", kills[0].Outage.Seconds(),
		kills[1].Outage.Seconds())
	row("`kill -9`: longest request", "%.2f s", kills[0].Longest.Seconds(),
		kills[1].Longest.Seconds())
	row("with `TakeOverWhenRefused`: all grains answer after", "%.2f s", kills[2].Outage.Seconds())
	row("with `TakeOverWhenRefused`: longest request", "%.2f s", kills[2].Longest.Seconds())
}

var changes = []struct {
	name string
	make func(*contender)
}{{"join", (*contender).join}, {"orderly leave", (*contender).leave}}

// changeLarge has no figures for disthash, which visits all grains for each one that stops.
func changeLarge(size string, c *contender, grains int) {
	defer c.stop()
	for _, change := range changes {
		c.populate(grains) // a move stops grains
		result, name := c.underLoad(func() { change.make(c) }), size+", "+change.name
		row(name+": failed requests", "%s", fmt.Sprint(result.Failed, " of ", result.Calls))
		row(name+": longest request", "%.2f s", result.Longest.Seconds())
	}
}

func compareChanges(ours, theirs *contender) {
	for _, change := range changes {
		a := ours.underLoad(func() { change.make(ours) })
		b := theirs.underLoad(func() { change.make(theirs) })
		row(change.name+": failed requests", "%s", fmt.Sprint(a.Failed, " of ", a.Calls),
			fmt.Sprint(b.Failed, " of ", b.Calls))
		row(change.name+": longest request", "%.2f s", a.Longest.Seconds(), b.Longest.Seconds())
	}
}

// compareCalls takes short turns, so that a change of the machine's load hits both.
func compareCalls(ours, theirs *contender) {
	var first [2][]time.Duration
	var rates [2][]float64
	grains := [2][]string{ours.evenGrains(), theirs.evenGrains()}
	for round := range 75 {
		for i, c := range []*contender{ours, theirs} {
			first[i] = append(first[i], c.firstCall(round))
			rates[i] = append(rates[i], c.rate(grains[i]))
		}
	}
	row("first call of a grain", "%d µs", measure.Median(first[0]).Microseconds(),
		measure.Median(first[1]).Microseconds())
	row("later calls per second", "%.0f", measure.Median(rates[0]), measure.Median(rates[1]))
}

func compareSizes(ours, theirs *contender) {
	firstIndex, firstSize := ours.stored()
	row("100,000 grains: deviation from an even share", "%.1f %%", 100*ours.populate(100_000),
		100*theirs.populate(100_000))
	index, size := ours.stored()
	row("100,000 grains: new log entries", "%d", index-firstIndex)
	row("100,000 grains: growth of a backup", "%d bytes", size-firstSize)
	time.Sleep(5 * time.Second)
	lastIndex, _ := ours.stored()
	row("idle for 5 s: new log entries", "%d", lastIndex-index)
}

// row prints the figure of raftcluster, and that of disthash if there is one.
func row[T any](name, format string, figures ...T) {
	cells := [2]string{}
	for i, figure := range figures {
		cells[i] = fmt.Sprintf(format, figure)
	}
	fmt.Printf("| %s | %s | %s |\n", name, cells[0], cells[1])
}
