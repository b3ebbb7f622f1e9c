package main

import (
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"sync"
)

// A row is a load, and the name of the row that it is compared with.
type row struct {
	// baseline is empty, or names a row of the same table.
	name, baseline string
	load           load
	// operations is the number of operations in a turn. It is fixed for a job. For other rows, it
	// begins at their minimum, and calibrate raises it.
	operations          int
	isJob, isCalibrated bool
}

// A table contains the rows of a suite, which share their fixtures.
type table struct {
	*settings
	meter
	rows     []*row
	cleanups []func()
}

// newTables returns a table for each suite. It starts no fixture.
func newTables(s *settings) (tables []*table, _ error) {
	names := map[string]bool{}
	for _, suite := range suites {
		t := &table{settings: s}
		suite(t)
		for _, r := range t.rows {
			if names[r.name] {
				return nil, fmt.Errorf("two rows have the name %s", r.name)
			}
			names[r.name] = true
			isBaseline := func(other *row) bool { return other.name == r.baseline }
			if r.baseline != "" && !slices.ContainsFunc(t.rows, isBaseline) {
				return nil, fmt.Errorf("the row %s has the unknown baseline %s", r.name, r.baseline)
			}
		}
		tables = append(tables, t)
	}
	for _, name := range published {
		if !names[name] {
			return nil, fmt.Errorf("the published row %s does not exist", name)
		}
	}
	return tables, nil
}

// add adds a row whose turns have at least the given number of operations. A row that names itself
// as its baseline has none, so that a loop can add a baseline together with its variants.
func (t *table) add(name, baseline string, operations int, l load) *row {
	if baseline == name {
		baseline = ""
	}
	r := &row{name: name, baseline: baseline, load: l, operations: operations}
	t.rows = append(t.rows, r)
	return r
}

// addJob adds a row whose turn is one call of job, which counts as the given number of operations.
func (t *table) addJob(name, baseline string, operations int, job func()) {
	t.add(name, baseline, operations, func(int) { job() }).isJob = true
}

// size returns the size of an input: full, or at most tiny with -quick.
func (t *table) size(full, tiny int) int {
	if t.isQuick {
		return min(full, tiny)
	}
	return full
}

// fixture returns a function that calls start once, at no cost to the current turn. The first call
// must come from the goroutine that runs the load.
func fixture[T any](t *table, start func() T) func() T {
	return sync.OnceValue(func() (started T) {
		t.untimed(func() {
			started = start()
			t.collectGarbage()
		})
		return started
	})
}

// cleanup calls f after the table's last row, and before the functions of earlier calls.
func (t *table) cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

func (t *table) close() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
	t.rows, t.cleanups = nil, nil // the next table need not collect this one's fixtures
}

func (t *table) tempDir() string {
	dir := must(os.MkdirTemp(t.dir, ""))
	t.cleanup(func() { check(os.RemoveAll(dir)) })
	return dir
}

func (t *table) selected() []*row {
	return slices.DeleteFunc(slices.Clone(t.rows), func(r *row) bool { return !t.selects(r) })
}

// measure compares each baseline with its selected rows, and closes the table.
func (t *table) measure(report func(result)) {
	defer t.close()
	selected := t.selected()
	for _, base := range t.rows {
		rows := slices.DeleteFunc(slices.Clone(selected), func(r *row) bool {
			return r.baseline != base.name
		})
		isRoot := base.baseline == "" && t.selects(base)
		if len(rows) == 0 && !isRoot {
			continue
		}
		samples := t.takeTurns(append([]*row{base}, rows...))
		if isRoot || !t.selects(base) { // otherwise it has a result beside its own baseline
			report(result{name: base.name, samples: samples[base]})
		}
		for _, r := range rows {
			report(result{r.name, r.baseline, samples[r], samples[base]})
		}
	}
	if t.cpuProfile != "" && len(selected) > 0 {
		t.profile(selected[0])
	}
}

// takeTurns reverses the order after each round, so that a drift of the host favors no row.
func (t *table) takeTurns(order []*row) map[*row][]sample {
	for _, r := range order {
		t.calibrate(r)
	}
	samples := map[*row][]sample{}
	for range t.rounds {
		for _, r := range order {
			samples[r] = append(samples[r], t.takeTurn(r))
		}
		slices.Reverse(order)
	}
	return samples
}

// calibrate warms a row up, and chooses the size of its turns.
func (t *table) calibrate(r *row) {
	if r.isJob || r.isCalibrated {
		return
	}
	r.isCalibrated = true
	least := r.operations
	for range 2 {
		fitting := int(float64(t.turn) / max(t.takeTurn(r).cpu, 1))
		r.operations = min(max(fitting, least), 100*r.operations)
	}
}

func (t *table) takeTurn(r *row) sample {
	if r.isJob {
		t.collectGarbage() // a job pays for its own garbage only
	}
	return t.sample(r.load, r.operations)
}

func (t *table) collectGarbage() {
	if !t.isQuick {
		runtime.GC()
	}
}

func (t *table) profile(r *row) {
	file := must(os.Create(t.cpuProfile))
	check(pprof.StartCPUProfile(file))
	for range t.profileTurns {
		r.load(r.operations)
	}
	pprof.StopCPUProfile()
	check(file.Close())
}
