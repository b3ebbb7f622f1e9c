package loadtest

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// run plays the load, the event and the probes of a row.
func (r row) run(t *testing.T, w *simtest.World) outcome {
	g := startGroup(t, w, r)
	stopBystander, stopRivals := startBystander(g.members[2]), r.startRivals(g.members[2])

	var causes sync.WaitGroup
	if r.event.run != nil {
		causes.Go(func() {
			time.Sleep(eventTime)
			if err := r.event.run(g); err != nil {
				t.Errorf("%s: %v", r.event.name, err)
			}
		})
	}
	number := 0
	for range r.load.steps {
		number = r.sendStep(t, g, number, r.load.commands, false)
	}
	var endedAt atomic.Pointer[time.Time]
	go func() {
		causes.Wait()
		endedAt.Store(new(time.Now()))
	}()
	isOver := func() bool {
		at := endedAt.Load()
		return at != nil && time.Since(g.ledger.afterImport(*at)) > 3*defaultTimeout
	}
	// The probes have half of the capacity, and at most 50 commands a second.
	interval := max(2*r.cost.mean, 20*ms)
	for due := step; !isOver(); due = due%interval + step {
		number = r.sendStep(t, g, number, int(due/interval), true)
	}
	stopRivals()
	failures := stopBystander()
	g.ledger.open.Wait()
	must(t, g.members[2].propose(time.Hour, command{})) // the log has no backlog afterwards

	g.ledger.audit(t)
	got := g.ledger.count(g.ledger.afterImport(*endedAt.Load()))
	got.bystander = failures
	return got
}

// sendStep sends the commands of a step, waits for its end, and returns the next number.
func (r row) sendStep(t *testing.T, g *group, first, count int, isProbe bool) (next int) {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(r.timeout, defaultTimeout))
	t.Cleanup(cancel)
	for number := first; number < first+count; number++ {
		s, how := g.senders[number%len(g.senders)], r.call.of(number, isProbe)
		if s.isClosed.Load() {
			s = g.members[2]
		}
		id, done := g.ledger.add(record{
			sender: s, call: how, calledAt: time.Now(), isProbe: isProbe,
		})
		s.send(ctx, how, command{ID: id, Work: r.cost.of(number)}, done)
	}
	time.Sleep(step)
	return first + count
}

// startBystander reads and writes twice a second.
func startBystander(s *site) (stop func() (failures int)) {
	var calls sync.WaitGroup
	var failures atomic.Int64
	count := func(err error) {
		if err != nil {
			failures.Add(1)
		}
	}
	stopLoop := startLoops(1, func() {
		calls.Go(func() { count(s.read(defaultTimeout)) })
		calls.Go(func() { count(s.propose(defaultTimeout, command{})) })
		time.Sleep(500 * ms)
	})
	return func() int {
		stopLoop()
		calls.Wait()
		return int(failures.Load())
	}
}

// startRivals returns when their backlog stands.
func (r row) startRivals(s *site) (stop func()) {
	defer time.Sleep(sec + step/4)
	return startLoops(r.rivals, func() { _ = s.propose(time.Minute, command{Work: r.cost.mean}) })
}

func startLoops(count int, f func()) (stop func()) {
	var loops sync.WaitGroup
	var isStopped atomic.Bool
	for range count {
		loops.Go(func() {
			for !isStopped.Load() {
				f()
			}
		})
	}
	return func() {
		isStopped.Store(true)
		loops.Wait()
	}
}
