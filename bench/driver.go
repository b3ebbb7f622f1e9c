package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/page"
)

// An outcome is how a turn has ended: in the words of its process.
type outcome struct {
	Measurement measurement
	Cannot      bool
	Error       string
	IsTimeout   bool
}

func outcomeOf(m measurement, err error) outcome {
	switch {
	case errors.Is(err, errCannot):
		return outcome{Cannot: true}
	case err != nil:
		return outcome{Error: err.Error(), IsTimeout: isTimeout(err)}
	}
	return outcome{Measurement: m}
}

// beTurn is what the process of a turn does.
func beTurn() error {
	var s slicer
	return serve(func(ctx context.Context, j job) (_ outcome, err error) {
		var m measurement
		if j.IsSlice {
			m, err = s.take(ctx, j)
		} else {
			m, err = takeTurn(ctx, j, os.Stderr)
		}
		return outcomeOf(m, err), nil
	})
}

// A runner is the process of a turn. The processes of replicas inherit its standard error: when
// close returns, they have ended, too, and write no more files.
type runner struct {
	*pipe
	log tail
	// unmount removes the volumes of a runner of slices, after close.
	unmount func() error
}

func startRunner() (r *runner, err error) {
	r = &runner{}
	r.pipe, err = startProcess(turnProcess, &r.log)
	return r, err
}

func (r *runner) run(ctx context.Context, j job) (o outcome, err error) {
	loads := time.Duration(len(j.loads())) * (j.WarmUp + j.Duration)
	ctx, cancel := context.WithTimeout(ctx, j.FirstWarmUp+loads+j.TurnLimit+turnTime)
	defer cancel()
	err = r.ask(ctx, j, &o)
	return o, err
}

// explain adds the end of the log to a failure.
func (r *runner) explain(o outcome, err error) (outcome, error) {
	said := r.log.String()
	if err != nil {
		err = fmt.Errorf("%w; its log ends with:\n%s", err, said)
	}
	if o.Error != "" && said != "" {
		o.Error += "; its log ends with:\n" + said
	}
	return o, err
}

// runTurn has a new process take a turn.
func runTurn(ctx context.Context, j job) (outcome, error) {
	r, err := startRunner()
	if err != nil {
		return outcome{}, err
	}
	o, err := r.run(ctx, j)
	if closed := r.close(); err != nil {
		err = errors.Join(err, closed)
	}
	return r.explain(o, err)
}

// turnTime bounds what a turn may take beside the load: startTime, drainTime,
// checkTime, and stopping.
const turnTime = 7 * time.Minute

// A series is what one contender has shown in one cell.
type series struct {
	Cell      cell
	Contender string
	Rounds    []measurement
	IsSliced  bool `json:",omitempty"`
	// IsBaseline: the tables show the contender only in the ratios of others.
	IsBaseline bool   `json:",omitempty"`
	Timeouts   int    `json:",omitempty"` // of a peer's turns
	Error      string `json:",omitempty"` // why it is out of the run
	Absent     string `json:",omitempty"` // what this machine lacks for it
	cannot     bool
	isExcused  bool // Error does not fail the run
}

// A driver has all contenders take their turns.
type driver struct {
	options
	host     *cloud.Host // nil on real hardware
	base     string      // the directory for all stores
	progress io.Writer   // gets a line for each turn
	series   []*series
	programs map[string]string   // by contender
	runners  map[turnKey]*runner // of slices
}

// newSeries returns an empty series for each contender in each cell.
func (o options) newSeries() (all []*series) {
	for _, c := range o.cells() {
		for _, who := range contenders() {
			if slices.Contains(o.contenders, who.name) && who.can(workloadNamed(c.Workload)) {
				s := &series{Cell: c, Contender: who.name, IsSliced: o.isSliced(c)}
				s.IsBaseline = who.name == o.baseline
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
	d.runners = map[turnKey]*runner{}
	defer d.closeRunners()
	err := d.takeRounds(ctx)
	d.series = slices.DeleteFunc(d.series, func(s *series) bool { return s.cannot })
	if !errors.Is(err, errLimit) {
		return err
	}
	for _, s := range d.series {
		if s.takesTurns() && len(s.Rounds) == 0 {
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
			if !s.takesTurns() || round >= d.roundsOf(s.Cell) {
				continue
			}
			if err := d.turn(ctx, shared); err != nil {
				fmt.Fprintf(d.progress, "%v, %s: %v\n", s.Cell, s.Contender, err)
				return err
			}
			for _, s := range shared {
				fmt.Fprintf(d.progress, "[%v] round %d of %d, %v: %-24s %s\n", time.Since(start).Round(time.Second),
					round+1, d.roundsOf(s.Cell), s.Cell, s.Contender, s.newest())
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
	cell
	contender string
}

func turnKeyOf(c cell, contender string) turnKey {
	c.Outstanding = 0
	return turnKey{c, contender}
}

// turns returns the series of each turn in a round. A slice has only one, so that the contenders of
// a column follow each other closely.
func (d *driver) turns() [][]*series {
	return groupBy(d.series, func(s *series) turnKey {
		if s.IsSliced {
			return turnKey{s.Cell, s.Contender}
		}
		return turnKeyOf(s.Cell, s.Contender)
	})
}

func (s *series) takesTurns() bool { return !s.cannot && s.Error == "" && s.Absent == "" }

var (
	errInterrupted = errors.New("interrupted; the table has the earlier results")
	errLimit       = errors.New("reached the time limit")
)

// turn adds a measurement to each series of a turn, or says in them why there is none.
func (d *driver) turn(ctx context.Context, shared []*series) error {
	first := shared[0]
	j := job{
		Cell: first.Cell, Contender: first.Contender, Program: d.programs[first.Contender],
		FirstWarmUp: d.firstWarmUp, WarmUp: first.Cell.warmUp(d.warmUp),
		Duration: first.Cell.duration(d.duration), SkipsIdle: len(first.Rounds) > 0,
		Seed:   uint64(len(first.Rounds)),
		Settle: d.settle, TurnLimit: d.turnLimit, Dir: filepath.Join(d.base, "turn"), Profiles: d.profiles,
	}
	for _, s := range shared[1:] {
		j.Then = append(j.Then, s.Cell.Outstanding)
	}
	o, err := first.repeatAfterTimeouts(func() (outcome, error) {
		return d.runJob(ctx, j, first.IsSliced)
	})
	if err == nil {
		record(shared, o)
	}
	return err
}

// runJob returns the errors of the whole run. The outcome has those of the contender.
func (d *driver) runJob(ctx context.Context, j job, isSlice bool) (outcome, error) {
	if err := os.Mkdir(j.Dir, 0o700); err != nil {
		return outcome{}, err
	}
	run := d.runTurnOnVolumes
	if isSlice {
		run = d.runSlice
	}
	o, err := run(ctx, j)
	switch removed := os.RemoveAll(j.Dir); {
	case errors.Is(context.Cause(ctx), errLimit):
		return outcome{}, errLimit
	case ctx.Err() != nil:
		return outcome{}, errInterrupted
	case removed != nil:
		return outcome{}, removed
	case err != nil:
		o.Error = err.Error()
	}
	return o, nil
}

// record adds the outcome of a turn to its series.
func record(shared []*series, o outcome) {
	results := append([]measurement{o.Measurement}, o.Measurement.Then...)
	results[0].Then = nil
	for i, s := range shared {
		if s.Error, s.cannot = o.Error, o.Cannot; s.takesTurns() {
			s.Rounds = append(s.Rounds, results[i])
		}
		s.isExcused = shared[0].isExcused
	}
}

// newest says what the last turn has shown.
func (s *series) newest() string {
	switch {
	case s.cannot:
		return "cannot do that"
	case s.Error != "":
		return "FAILED: " + s.Error
	}
	m := s.Rounds[len(s.Rounds)-1]
	switch w := workloadNamed(s.Cell.Workload); {
	case w.rows != nil:
		return "done"
	case w.idle:
		return fmt.Sprintf("%.1f %% of a core, %.1f KiB and %.1f goroutines a group",
			m.IdleCPUPercent, m.BytesPerGroup/1024, m.GoroutinesPerGroup)
	case w.kind == inFailover:
		return fmt.Sprintf("writes stopped for %.1f ms", m.FailoverMillis)
	}
	return fmt.Sprintf("%9.0f/s  p50 %.0f us  p99 %.0f us", m.PerSecond, m.P50Micros, m.P99Micros)
}

// failures describes the errors of the contenders.
func (d *driver) failures() []string {
	var all []string
	for _, s := range d.series {
		if s.Error != "" && !s.isExcused {
			all = append(all, fmt.Sprintf("%s in %v: %s", s.Contender, s.Cell, s.Error))
		}
	}
	return all
}

// A report is all of a run, for machines.
type report struct {
	Command string
	Commit  string `json:",omitempty"`
	Machine page.Machine
	Model   *modelInfo `json:",omitempty"` // nil on real hardware
	Series  []*series
}

// writeJSON writes the report to a file, or to standard output if that is "-".
func writeJSON(name string, r report, stdout io.Writer) error {
	text, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	if name == "-" {
		_, err = stdout.Write(text)
		return err
	}
	return os.WriteFile(name, text, 0o644)
}

// readJSON reads what writeJSON has written.
func readJSON(name string) (report, error) {
	var r report
	text, err := os.ReadFile(name)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("%s is no report of -json: %w", name, err)
	}
	for _, s := range r.Series {
		if s == nil || !slices.Contains(workloadNames(), s.Cell.Workload) {
			return r, fmt.Errorf("%s has a workload that this version does not know", name)
		}
	}
	return r, nil
}
