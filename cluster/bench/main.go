// Bench measures raftcluster beside Proto.Cluster's disthash, each in three processes on loopback.
// It needs about three minutes, and prints a table in Markdown.
//
//	go -C cluster run ./bench
package main

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/cluster/bench/internal/child"
)

func main() {
	if s, isChild := child.Settings[settings](); isChild {
		serve(s)
		return
	}
	lease := flag.Duration("lease", 3*time.Second, "the duration of leases")
	flag.Parse()
	dir, cleanUp, err := child.TempDir()
	check(err)
	defer cleanUp()
	ours, theirs := &fleet{template: settings{Dir: dir, Lease: *lease}}, &fleet{}
	eager := &fleet{template: settings{Dir: dir, Lease: *lease, TakeOverWhenRefused: true}}
	defer ours.stop()
	defer theirs.stop()
	defer eager.stop()

	fmt.Println("| | raftcluster | disthash |\n|---|---|---|")
	ours.start()
	theirs.start()
	compareChanges(ours, theirs)
	compareCalls(ours, theirs)
	compareSizes(ours, theirs)
	ours.stop()
	theirs.stop()

	changeLarge("50 kinds", settings{Dir: dir, Lease: *lease, Kinds: 50}, 20_000)
	changeLarge("500,000 grains", ours.template, 500_000)

	ours, theirs = &fleet{template: ours.template}, &fleet{}
	var kills []impact
	for _, f := range []*fleet{ours, theirs, eager} {
		defer f.stop()
		f.start()
		kills = append(kills, f.underLoad(f.kill))
		f.stop()
	}
	row("`kill -9`: all grains answer after", "%.2f s", kills[0].outage.Seconds(),
		kills[1].outage.Seconds())
	row("`kill -9`: longest request", "%.2f s", kills[0].longest.Seconds(),
		kills[1].longest.Seconds())
	row("with `TakeOverWhenRefused`: all grains answer after", "%.2f s", kills[2].outage.Seconds())
	row("with `TakeOverWhenRefused`: longest request", "%.2f s", kills[2].longest.Seconds())
}

var changes = []struct {
	name string
	make func(*fleet)
}{{"join", (*fleet).join}, {"orderly leave", (*fleet).leave}}

// changeLarge has no figures for disthash, which visits all grains for each one that stops.
func changeLarge(size string, s settings, grains int) {
	f := &fleet{template: s}
	defer f.stop()
	f.start()
	for _, change := range changes {
		f.populate(grains) // a move stops grains
		result, name := f.underLoad(func() { change.make(f) }), size+", "+change.name
		row(name+": failed requests", "%s", fmt.Sprint(result.failed, " of ", result.requests))
		row(name+": longest request", "%.2f s", result.longest.Seconds())
	}
}

func compareChanges(ours, theirs *fleet) {
	for _, change := range changes {
		a := ours.underLoad(func() { change.make(ours) })
		b := theirs.underLoad(func() { change.make(theirs) })
		row(change.name+": failed requests", "%s", fmt.Sprint(a.failed, " of ", a.requests),
			fmt.Sprint(b.failed, " of ", b.requests))
		row(change.name+": longest request", "%.2f s", a.longest.Seconds(), b.longest.Seconds())
	}
}

// compareCalls takes short turns, so that a change of the machine's load hits both.
func compareCalls(ours, theirs *fleet) {
	var first [2][]time.Duration
	var rates [2][]float64
	grains := [2][]string{ours.evenGrains(), theirs.evenGrains()}
	for round := range 75 {
		for i, f := range []*fleet{ours, theirs} {
			first[i] = append(first[i], f.firstCall(round))
			rates[i] = append(rates[i], f.rate(grains[i]))
		}
	}
	row("first call of a grain", "%d µs", median(first[0]).Microseconds(),
		median(first[1]).Microseconds())
	row("later calls per second", "%.0f", median(rates[0]), median(rates[1]))
}

func compareSizes(ours, theirs *fleet) {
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

func median[T cmp.Ordered](values []T) T {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
