package faulttest

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	raftcluster "example.com/raftactor/cluster"
)

// An Activation is a copy of a grain. Born is the time before its first check of the lease, so it
// is before that of each successor.
type Activation struct {
	Grain string
	Token raftcluster.Token
	Born  int64
}

// A Write adds one to the total that its activation has in memory.
type Write struct {
	Activation
	Request string
	Started int64
	Total   int
}

// An Outcome is what the caller of a request has learnt.
type Outcome struct {
	Request string
	Result  result
}

type result string

const (
	written      result = "written"
	fenced       result = "fenced"
	notDelivered result = "not delivered"
	unknown      result = "unknown"
)

// A Report is a process's view of the cluster.
type Report struct {
	Address         string
	Status          raftcluster.Status
	Voters, Members int
	Made            time.Time
}

// A Database serves the processes by net/rpc. Its checks do not rely on the fence.
type Database struct {
	hasFence bool

	mu          sync.Mutex
	rows        map[string]*row
	reports     map[string]Report
	writes      map[string]Write // all attempts, by request
	isWritten   map[string]bool
	outcomes    map[string]result
	staleWrites int
	violations  []string
}

type row struct {
	fence         raftcluster.Fence
	total, writes int
	// newest is the latest born of the activations that have loaded the row.
	newest      Activation
	activations []Activation
	lastWrite   time.Time
}

func newDatabase(hasFence bool) *Database {
	d := &Database{
		hasFence: hasFence, rows: map[string]*row{}, reports: map[string]Report{},
		writes: map[string]Write{}, isWritten: map[string]bool{}, outcomes: map[string]result{},
	}
	for i := range grainCount {
		d.rows[grainName(i)] = &row{}
	}
	return d
}

func (d *Database) admit(a Activation) error {
	if !d.hasFence {
		return nil
	}
	return d.rows[a.Grain].fence.Admit(a.Token)
}

func (d *Database) Load(a Activation, total *int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.rows[a.Grain]
	r.activations = append(r.activations, a)
	if err := d.admit(a); err != nil {
		return err
	}
	if a.Born > r.newest.Born {
		r.newest = a
	}
	*total = r.total
	return nil
}

func (d *Database) Save(w Write, _ *struct{}) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if former, ok := d.writes[w.Request]; ok {
		d.violations = append(d.violations, fmt.Sprintf("ran twice: %+v and %+v", former, w))
	}
	d.writes[w.Request] = w
	if err := d.admit(w.Activation); err != nil {
		return err
	}
	r := d.rows[w.Grain]
	if w.Activation != r.newest {
		d.staleWrites++
	}
	r.total, r.lastWrite, d.isWritten[w.Request] = w.Total, time.Now(), true
	r.writes++
	return nil
}

func (d *Database) Record(o Outcome, _ *struct{}) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.outcomes[o.Request] = o.Result
	return nil
}

func (d *Database) Report(r Report, _ *struct{}) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reports[r.Address] = r
	return nil
}

func (d *Database) countStaleWrites() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.staleWrites
}

// check returns the broken promises, and a summary.
func (d *Database) check() (violations []string, summary string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	violations = slices.Clone(d.violations)
	report := func(format string, values ...any) {
		violations = append(violations, fmt.Sprintf(format, values...))
	}
	succeeded, activations := map[Activation]int64{}, 0
	for name, r := range d.rows {
		if r.total != r.writes {
			report("%s has the total %d after %d writes", name, r.total, r.writes)
		}
		slices.SortFunc(r.activations, func(a, b Activation) int {
			return cmp.Compare(a.Born, b.Born)
		})
		for i := 1; i < len(r.activations); i++ {
			former, next := r.activations[i-1], r.activations[i]
			if succeeded[former] = next.Born; next.Token <= former.Token {
				report("a token has gone back: %+v after %+v", next, former)
			}
		}
		activations += len(r.activations)
	}
	late := map[Activation]int{}
	for _, w := range d.writes {
		if end, ok := succeeded[w.Activation]; ok && w.Started > end {
			// A pause may come between the check of the lease and the first line of one message.
			if late[w.Activation]++; late[w.Activation] == 2 {
				report("messages have started in %+v after its successor", w.Activation)
			}
		}
	}
	counts := map[result]int{}
	for request, outcome := range d.outcomes {
		counts[outcome]++
		_, hasRun := d.writes[request]
		if outcome == written && !d.isWritten[request] || outcome == notDelivered && hasRun {
			report("request %s has the wrong outcome %q", request, outcome)
		}
	}
	if d.staleWrites > 0 {
		report("%d writes are from stale copies", d.staleWrites)
	}
	return violations, fmt.Sprintf("%d activations, %d writes, %d stale ones accepted and %d "+
		"fenced; requests: %v", activations, len(d.isWritten), d.staleWrites,
		len(d.writes)-len(d.isWritten), counts)
}
