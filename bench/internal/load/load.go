package load

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"example.com/raftactor/bench/internal/arrival"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/internal/platform/retry"
)

// The phases of a load: only what ends while it is measured counts.
const (
	phaseWarmUp int32 = iota
	phaseMeasure
	phaseOver
)

// FixedLoadWorkers bounds the requests in flight of a fixed load. Further ones wait for a worker,
// and that time is part of their latency.
const FixedLoadWorkers = 1024

// A Load is some workers that each have one request under way, again and
// again.
type Load struct {
	leader       Target
	reads        bool // instead of proposals
	PayloadBytes int
	Workers      []*Worker
	phase        atomic.Int32

	// Arrivals has the times at which the requests of a fixed load are due, however slow the
	// replies are. With nil, a worker's request is due when its last one has been answered.
	Arrivals *arrival.Schedule
	// A fixed load begins at start, and measures the requests that are due between from and until.
	start, from, until time.Time
}

// A Runner is a target that does the work of all workers itself, until the load is over.
type Runner interface {
	Run(context.Context, *Load) error
}

// A Worker is one of those who propose. It belongs to its goroutine until the
// load is over.
type Worker struct {
	Proposer     uint64
	Acknowledged uint64    // the place of the newest command that was acknowledged
	Err          error     // why the outcome of its last command is unknown
	due          time.Time // of its request
	latency      hdrhistogram.Histogram
	_            [64]byte // the next one's numbers are on another line of the cache
}

// New returns a load with a worker for each request in flight.
func New(leader Target, reads bool, payloadBytes, outstanding int) *Load {
	l := &Load{leader: leader, reads: reads, PayloadBytes: payloadBytes}
	for proposer := range outstanding {
		l.Workers = append(l.Workers, &Worker{Proposer: uint64(proposer), latency: *newLatencies()})
	}
	return l
}

// Run warms up, calls begin, measures, calls end, and waits for all that is
// under way. It returns how long it measured.
func (l *Load) Run(
	ctx context.Context, warmUp, duration time.Duration, begin, end func() error,
) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	all, ctx := errgroup.WithContext(ctx)
	l.start = time.Now()
	l.from, l.until = l.start.Add(warmUp), l.start.Add(warmUp+duration)
	for _, w := range l.Workers {
		w.due = l.start
	}
	if r, ok := l.leader.(Runner); ok {
		all.Go(func() error { return r.Run(ctx, l) })
	} else {
		for _, w := range l.Workers {
			all.Go(func() error { return w.run(ctx, l) })
		}
	}
	took, err := l.measure(ctx, warmUp, duration, begin, end)
	l.phase.Store(phaseOver)
	late := time.AfterFunc(DrainTime, cancel)
	failure := all.Wait()
	if !late.Stop() {
		return took, fmt.Errorf("requests were still unanswered %v after the load had ended",
			DrainTime)
	}
	return took, cmp.Or(failure, err)
}

// IsOver reports whether the measured time has ended.
func (l *Load) IsOver() bool { return l.phase.Load() == phaseOver }

// DrainTime is how long the last requests may take.
const DrainTime = 20 * time.Second

// measure goes through the phases.
func (l *Load) measure(
	ctx context.Context, warmUp, duration time.Duration, begin, end func() error,
) (time.Duration, error) {
	retry.Sleep(ctx, warmUp)
	if err := begin(); err != nil {
		return 0, err
	}
	l.phase.Store(phaseMeasure)
	start := time.Now()
	retry.Sleep(ctx, duration)
	l.phase.Store(phaseOver)
	return time.Since(start), cmp.Or(ctx.Err(), end())
}

// run proposes or reads until the load is over.
func (w *Worker) run(ctx context.Context, l *Load) (err error) {
	ctx, cancel := context.WithCancel(ctx) // a request's own, as in a server
	defer cancel()
	command := make([]byte, max(l.PayloadBytes, tally.CommandBytesMin))
	for w.Begin(l) {
		if l.reads {
			err = l.leader.Read(ctx)
		} else {
			tally.Number(command, w.Proposer, w.Acknowledged+1)
			err = l.leader.Propose(ctx, command)
		}
		if err != nil {
			return fmt.Errorf("worker %d, after %d commands: %w", w.Proposer, w.Acknowledged, err)
		}
		w.Finish(l)
	}
	return nil
}

// Begin waits until the worker's next request is due, and reports whether there is one.
func (w *Worker) Begin(l *Load) bool {
	if l.Arrivals == nil {
		return !l.IsOver()
	}
	w.due = l.start.Add(l.Arrivals.Next())
	if w.due.After(l.until) {
		return false
	}
	time.Sleep(time.Until(w.due))
	return true
}

// Finish counts a request that has been answered.
func (w *Worker) Finish(l *Load) {
	if !l.reads {
		w.Acknowledged++
	}
	isMeasured := l.phase.Load() == phaseMeasure
	if l.Arrivals != nil { // the slowest requests may end after that phase
		isMeasured = w.due.After(l.from)
	}
	now := time.Now()
	if isMeasured {
		recordLatency(&w.latency, now.Sub(w.due))
	}
	w.due = now
}

// Latencies are those of all workers.
func (l *Load) Latencies() *hdrhistogram.Histogram {
	all := newLatencies()
	for _, w := range l.Workers {
		all.Merge(&w.latency)
	}
	return all
}
