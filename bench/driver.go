package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/turn"
	"example.com/raftactor/bench/internal/workload"
)

// A driver has all contenders take their turns.
type driver struct {
	options
	host     *cloud.Host // nil on real hardware
	base     string      // the directory for all stores
	progress io.Writer   // gets a line for each turn
	series   []*report.Series
	programs map[string]string        // by contender
	runners  map[turnKey]*sliceRunner // of slices
}

// newSeries returns an empty series for each contender in each cell.
func (o options) newSeries() (all []*report.Series) {
	for _, c := range o.cells() {
		for _, who := range lineup.All() {
			if slices.Contains(o.contenders, who.Name) && who.Can(workload.Named(c.Workload)) {
				s := &report.Series{Cell: c, Contender: who.Name, IsSliced: o.isSliced(c)}
				s.IsBaseline = who.Name == o.baseline
				all = append(all, s)
			}
		}
	}
	return all
}

// run fills the table. It returns the errors of the whole run. The errors of a contender are in its
// series.
func (d *driver) run(ctx context.Context) error {
	d.series = d.newSeries()
	d.build(ctx)
	d.runners = map[turnKey]*sliceRunner{}
	defer d.closeRunners()
	err := d.takeRounds(ctx)
	d.series = slices.DeleteFunc(d.series, func(s *report.Series) bool { return s.Cannot })
	if !errors.Is(err, errLimit) {
		return err
	}
	for _, s := range d.series {
		if s.TakesTurns() && len(s.Rounds) == 0 {
			s.Error = fmt.Sprintf("no turn within the limit of %v", d.limit)
		}
	}
	return nil
}

// takeRounds gives each series one turn in each round. A cell has A B C C B A, so that no contender
// always follows the same one. It begins no round that would exceed the limit if it took as long as
// the fastest one.
func (d *driver) takeRounds(ctx context.Context) error {
	start := time.Now()
	if d.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, d.limit, errLimit)
		defer cancel()
	}
	var fastest time.Duration
	turns := d.turns()
	for round := range max(d.rounds, d.failovers) {
		if d.limit > 0 && time.Since(start)+fastest > d.limit {
			return errLimit
		}
		begin := time.Now()
		for _, shared := range turns {
			s := shared[0]
			if !s.TakesTurns() || round >= d.roundsOf(s.Cell) {
				continue
			}
			if err := d.turn(ctx, shared); err != nil {
				fmt.Fprintf(d.progress, "%v, %s: %v\n", s.Cell, s.Contender, err)
				return err
			}
			for _, s := range shared {
				fmt.Fprintf(d.progress, "[%v] round %d of %d, %v: %-24s %s\n",
					time.Since(start).Round(time.Second),
					round+1, d.roundsOf(s.Cell), s.Cell, s.Contender, s.Newest())
			}
		}
		if took := time.Since(begin); round == 0 || took < fastest {
			fastest = took
		}
		slices.Reverse(turns)
	}
	return nil
}

// A turnKey names loads that differ only in the number in flight. They share their replicas.
type turnKey struct {
	workload.Cell
	contender string
}

func turnKeyOf(c workload.Cell, contender string) turnKey {
	c.Outstanding = 0
	return turnKey{c, contender}
}

// turns returns the series of each turn in a round. A slice has only one, so that the contenders of
// a column follow each other closely.
func (d *driver) turns() [][]*report.Series {
	return report.GroupBy(d.series, func(s *report.Series) turnKey {
		if s.IsSliced {
			return turnKey{s.Cell, s.Contender}
		}
		return turnKeyOf(s.Cell, s.Contender)
	})
}

var (
	errInterrupted = errors.New("interrupted; the table has the earlier results")
	errLimit       = errors.New("reached the time limit")
)

// turn adds a measurement to each series of a turn, or says in them why there is none.
func (d *driver) turn(ctx context.Context, shared []*report.Series) error {
	first := shared[0]
	j := workload.Job{
		Cell: first.Cell, Contender: first.Contender, Program: d.programs[first.Contender],
		FirstWarmUp: d.firstWarmUp, WarmUp: first.Cell.WarmUp(d.warmUp),
		Duration: first.Cell.Duration(d.duration), SkipsIdle: len(first.Rounds) > 0,
		Seed:   uint64(len(first.Rounds)),
		Settle: d.settle, TurnLimit: d.turnLimit, Dir: filepath.Join(d.base, "turn"),
		Profiles: d.profiles,
	}
	for _, s := range shared[1:] {
		j.Then = append(j.Then, s.Cell.Outstanding)
	}
	o, err := repeatAfterTimeouts(first, func() (turn.Outcome, error) {
		return d.runJob(ctx, j, first.IsSliced)
	})
	if err == nil {
		record(shared, o)
	}
	return err
}

// runJob returns the errors of the whole run. The outcome has those of the contender.
func (d *driver) runJob(ctx context.Context, j workload.Job, isSlice bool) (turn.Outcome, error) {
	if err := os.Mkdir(j.Dir, 0o700); err != nil {
		return turn.Outcome{}, err
	}
	run := d.runTurnOnVolumes
	if isSlice {
		run = d.runSlice
	}
	o, err := run(ctx, j)
	switch removed := os.RemoveAll(j.Dir); {
	case errors.Is(context.Cause(ctx), errLimit):
		return turn.Outcome{}, errLimit
	case ctx.Err() != nil:
		return turn.Outcome{}, errInterrupted
	case removed != nil:
		return turn.Outcome{}, removed
	case err != nil:
		o.Error = err.Error()
	}
	return o, nil
}

// record adds the outcome of a turn to its series.
func record(shared []*report.Series, o turn.Outcome) {
	results := append([]workload.Measurement{o.Measurement}, o.Measurement.Then...)
	results[0].Then = nil
	for i, s := range shared {
		if s.Error, s.Cannot = o.Error, o.Cannot; s.TakesTurns() {
			s.Rounds = append(s.Rounds, results[i])
		}
		s.IsExcused = shared[0].IsExcused
	}
}

// failures describes the errors of the contenders.
func (d *driver) failures() []string {
	var all []string
	for _, s := range d.series {
		if s.Error != "" && !s.IsExcused {
			all = append(all, fmt.Sprintf("%s in %v: %s", s.Contender, s.Cell, s.Error))
		}
	}
	return all
}

// build finds the programs of the contenders that have one.
func (d *driver) build(ctx context.Context) {
	d.programs = map[string]string{}
	for _, c := range lineup.All() {
		if c.Build == nil || report.SeriesNamed(d.series, c.Name) == nil {
			continue
		}
		fmt.Fprintf(d.progress, "preparing %s\n", c.Name)
		program, err := c.Build(ctx, contender.Setup{Dir: d.base, Etcd: d.etcd})
		d.programs[c.Name] = program
		for _, s := range d.series {
			switch absent, isAbsent := errors.AsType[contender.AbsentError](err); {
			case err == nil || s.Contender != c.Name:
			case isAbsent:
				s.Absent = string(absent)
			default:
				s.Error = err.Error()
			}
		}
	}
}
