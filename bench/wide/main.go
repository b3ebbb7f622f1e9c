package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"regexp"
	"slices"
	"sync"
	"time"
)

// suites add their rows to a table. Each table is measured and closed before the next one.
var suites = []func(*table){
	proposals, plainMessages, plainSubscriptions, commands, commandShapes, reads, largeAnswers,
	subscriptions, histories, alarms, mapOperations, states(100_000),
	intKeys.suite("int-keys"), numbers.suite("numbers"), withSlices.suite("slices"),
	withPointers.suite("pointers"), withMaps.suite("maps"),
	states(1_000_000), grains, manyGroups, testKit,
}

// settings are the flags.
type settings struct {
	run, skip                    *regexp.Regexp
	isList, isQuick, isPublished bool
	rounds, profileTurns         int
	turn                         time.Duration
	dir, raftctl                 string
	cpuProfile, markdown         string

	// raftctlOnce builds raftctl for the first row that needs it.
	raftctlOnce sync.Once
}

func main() {
	log.SetFlags(0)
	if job := os.Getenv(kitJobVariable); job != "" {
		runKitJob(job)
	}
	if err := run(parseFlags()); err != nil {
		log.Fatal("wide: ", err)
	}
}

func parseFlags() *settings {
	s := &settings{run: regexp.MustCompile(""), skip: regexp.MustCompile("^$")}
	flag.TextVar(s.run, "run", s.run, "measure the rows that match this `pattern`")
	flag.TextVar(s.skip, "skip", s.skip, "leave out the rows that match this `pattern`")
	flag.BoolVar(&s.isPublished, "published", false, "measure only the rows of RESULTS.md")
	flag.BoolVar(&s.isList, "list", false, "only list the rows and their baselines")
	flag.BoolVar(&s.isQuick, "quick", false, "run each row once on a tiny input, without figures")
	flag.IntVar(&s.rounds, "rounds", 3, "the `number` of turns of each row")
	flag.DurationVar(&s.turn, "turn", 100*time.Millisecond, "the CPU `time` of a turn")
	flag.StringVar(&s.dir, "dir", os.TempDir(), "the `directory` for the members' data")
	flag.StringVar(&s.raftctl, "raftctl", "", "the `program` raftctl; by default, wide builds it")
	flag.StringVar(&s.markdown, "markdown", "", "also write the results into this `page`")
	flag.StringVar(&s.cpuProfile, "cpuprofile", "",
		"write a profile of further turns to this `file`; -run must select one row")
	flag.IntVar(&s.profileTurns, "profileturns", 15, "the `number` of turns in the profile")
	flag.Parse()
	return s
}

func (s *settings) selects(r *row) bool {
	return s.run.MatchString(r.name) && !s.skip.MatchString(r.name) &&
		(!s.isPublished || slices.Contains(published, r.name))
}

// validate checks the settings, which select count rows.
func (s *settings) validate(count int) error {
	switch {
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q: select rows with -run", flag.Arg(0))
	case count == 0:
		return errors.New("no row is selected: -list shows their names")
	case s.rounds < 1:
		return fmt.Errorf("-rounds is %d, want at least 1", s.rounds)
	case s.cpuProfile != "" && count > 1:
		return fmt.Errorf("-cpuprofile needs one row, and %d are selected", count)
	case s.isQuick && (s.markdown != "" || s.cpuProfile != ""):
		return errors.New("-quick has no figures for -markdown or -cpuprofile")
	}
	return nil
}

func run(s *settings) error {
	tables, err := newTables(s)
	if err != nil {
		return err
	}
	var selected []*row
	for _, t := range tables {
		selected = append(selected, t.selected()...)
	}
	if err := s.validate(len(selected)); err != nil {
		return err
	}
	if s.isList {
		for _, r := range selected {
			fmt.Printf("%-*s %s\n", nameColumns, r.name, r.baseline)
		}
		return nil
	}
	if s.dir, err = os.MkdirTemp(s.dir, "wide"); err != nil {
		return fmt.Errorf("-dir: %w", err)
	}
	defer os.RemoveAll(s.dir)
	if s.isQuick {
		tryAll(tables)
		fmt.Printf("ok: %d rows work\n", len(selected))
		return nil
	}
	printHeading()
	var results []result
	for _, t := range tables {
		t.measure(func(r result) {
			r.print()
			results = append(results, r)
		})
	}
	if s.markdown == "" {
		return nil
	}
	return publish(s, results)
}

// check ends the program if a call has failed, because its row would have a wrong figure.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// must is check for a call with a result.
func must[T any](v T, err error) T {
	check(err)
	return v
}
