package main

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"example.com/raftactor/bench/internal/arrival"
)

// The phases of a load: only what ends while it is measured counts.
const (
	phaseWarmUp int32 = iota
	phaseMeasure
	phaseOver
)

// fixedLoadWorkers bounds the requests in flight of a fixed load. Further ones wait for a worker,
// and that time is part of their latency.
const fixedLoadWorkers = 1024

// A load is some workers that each have one request under way, again and
// again.
type load struct {
	leader       target
	reads        bool // instead of proposals
	payloadBytes int
	workers      []*worker
	phase        atomic.Int32

	// arrivals has the times at which the requests of a fixed load are due, however slow the
	// replies are. With nil, a worker's request is due when its last one has been answered.
	arrivals *arrival.Schedule
	// A fixed load begins at start, and measures the requests that are due between from and until.
	start, from, until time.Time
}

// A loadRunner is a target that does the work of all workers itself, until the load is over.
type loadRunner interface {
	run(context.Context, *load) error
}

// A worker is one of those who propose. It belongs to its goroutine until the
// load is over.
type worker struct {
	proposer     uint64
	acknowledged uint64    // the place of the newest command that was acknowledged
	err          error     // why the outcome of its last command is unknown
	due          time.Time // of its request
	latency      hdrhistogram.Histogram
	_            [64]byte // the next one's numbers are on another line of the cache
}

func newLoad(leader target, reads bool, payloadBytes, outstanding int) *load {
	l := &load{leader: leader, reads: reads, payloadBytes: payloadBytes}
	for proposer := range outstanding {
		l.workers = append(l.workers, &worker{proposer: uint64(proposer), latency: *newLatencies()})
	}
	return l
}

// run warms up, calls begin, measures, calls end, and waits for all that is
// under way. It returns how long it measured.
func (l *load) run(ctx context.Context, warmUp, duration time.Duration, begin, end func() error) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	all, ctx := errgroup.WithContext(ctx)
	l.start = time.Now()
	l.from, l.until = l.start.Add(warmUp), l.start.Add(warmUp+duration)
	for _, w := range l.workers {
		w.due = l.start
	}
	if r, ok := l.leader.(loadRunner); ok {
		all.Go(func() error { return r.run(ctx, l) })
	} else {
		for _, w := range l.workers {
			all.Go(func() error { return w.run(ctx, l) })
		}
	}
	took, err := l.measure(ctx, warmUp, duration, begin, end)
	l.phase.Store(phaseOver)
	late := time.AfterFunc(drainTime, cancel)
	failure := all.Wait()
	if !late.Stop() {
		return took, fmt.Errorf("requests were still unanswered %v after the load had ended", drainTime)
	}
	return took, cmp.Or(failure, err)
}

// drainTime is how long the last requests may take.
const drainTime = 20 * time.Second

// measure goes through the phases.
func (l *load) measure(
	ctx context.Context, warmUp, duration time.Duration, begin, end func() error,
) (time.Duration, error) {
	pause(ctx, warmUp)
	if err := begin(); err != nil {
		return 0, err
	}
	l.phase.Store(phaseMeasure)
	start := time.Now()
	pause(ctx, duration)
	l.phase.Store(phaseOver)
	return time.Since(start), cmp.Or(ctx.Err(), end())
}

// run proposes or reads until the load is over.
func (w *worker) run(ctx context.Context, l *load) (err error) {
	ctx, cancel := context.WithCancel(ctx) // a request's own, as in a server
	defer cancel()
	command := make([]byte, max(l.payloadBytes, commandBytesMin))
	for w.begin(l) {
		if l.reads {
			err = l.leader.read(ctx)
		} else {
			number(command, w.proposer, w.acknowledged+1)
			err = l.leader.propose(ctx, command)
		}
		if err != nil {
			return fmt.Errorf("worker %d, after %d commands: %w", w.proposer, w.acknowledged, err)
		}
		w.finish(l)
	}
	return nil
}

// begin waits until the worker's next request is due, and reports whether there is one.
func (w *worker) begin(l *load) bool {
	if l.arrivals == nil {
		return l.phase.Load() != phaseOver
	}
	w.due = l.start.Add(l.arrivals.Next())
	if w.due.After(l.until) {
		return false
	}
	time.Sleep(time.Until(w.due))
	return true
}

// finish counts a request that has been answered.
func (w *worker) finish(l *load) {
	if !l.reads {
		w.acknowledged++
	}
	isMeasured := l.phase.Load() == phaseMeasure
	if l.arrivals != nil { // the slowest requests may end after that phase
		isMeasured = w.due.After(l.from)
	}
	now := time.Now()
	if isMeasured {
		recordLatency(&w.latency, now.Sub(w.due))
	}
	w.due = now
}

// latencies are those of all workers.
func (l *load) latencies() *hdrhistogram.Histogram {
	all := newLatencies()
	for _, w := range l.workers {
		all.Merge(&w.latency)
	}
	return all
}
