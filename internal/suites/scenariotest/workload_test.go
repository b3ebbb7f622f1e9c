package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/historytest"
)

const (
	// rushTime is the part of an episode in which faults begin, and the workload is dense.
	rushTime = 2 * time.Second
	// The longest pauses between two volleys, in that part and later.
	rushPause, calmPause = 150 * time.Millisecond, 1500 * time.Millisecond
)

// timeouts are those of the calls, some of which end before a result is possible.
var timeouts = []time.Duration{
	300 * time.Microsecond, 20 * time.Millisecond, 700 * time.Millisecond,
	3 * time.Second, 3 * time.Second, 3 * time.Second,
}

// startWorkload sends volleys of calls until the episode ends.
func (s *scenario) startWorkload() {
	e, start := s.episode, time.Now()
	e.callers.Go(func() {
		for e.lasting.Err() == nil {
			g := s.groups[rand.N(len(s.groups))]
			e.callers.Go(func() { volley(replicasOf(g, s.all)) })
			if rand.N(16) == 0 {
				e.callers.Go(func() { s.crowd(g, crowdSize, time.Microsecond<<rand.N(12)) })
			}
			if time.Since(start) < rushTime {
				sleep(e.lasting, rand.N(rushPause))
			} else {
				sleep(e.lasting, rand.N(calmPause))
			}
		}
	})
}

// volley has a few callers overlap. Each may write anywhere, and then reads at the same replica as
// the others, because a member lets its readers share a request.
func volley(open []*replica) {
	if len(open) == 0 {
		return
	}
	reader, spread := open[rand.N(len(open))], time.Millisecond<<rand.N(6)
	var callers sync.WaitGroup
	for range 2 + rand.N(5) {
		callers.Go(func() {
			time.Sleep(rand.N(spread))
			timeout := timeouts[rand.N(len(timeouts))]
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			if rand.N(2) == 0 {
				_ = open[rand.N(len(open))].propose(ctx, 0)
			}
			reader.readOrQuery(ctx)
		})
	}
	callers.Wait()
}

func (r *replica) propose(ctx context.Context, paddingBytes int) error {
	c := command{Value: int(r.group.clock.Add(1)), Padding: strings.Repeat("x", paddingBytes)}
	if c.Value%3 == 0 {
		return r.record(ctx, "Submit", c.Value, func() (digest, error) {
			return digestOf(r.Submit(ctx, c).Result())
		})
	}
	return r.proposeCommand(ctx, c)
}

func (r *replica) proposeCommand(ctx context.Context, c command) error {
	return r.record(ctx, "Propose", c.Value, func() (digest, error) {
		return digestOf(r.Propose(ctx, c))
	})
}

// setTimer proposes a command that sets a timer.
func (r *replica) setTimer(ctx context.Context) error {
	last := int(r.group.clock.Add(timerEvery)) // one of these values sets a timer
	c := command{Value: last - (last-1)%timerEvery}
	return r.proposeCommand(ctx, c)
}

func (r *replica) readOrQuery(ctx context.Context) {
	if rand.N(2) == 0 {
		_ = r.read(ctx)
	} else {
		_ = r.query(ctx)
	}
}

func (r *replica) read(ctx context.Context) error {
	return r.record(ctx, "Read", 0, func() (d digest, err error) {
		err = r.Read(ctx, func(l *list) { d = l.digest() })
		return d, err
	})
}

func (r *replica) query(ctx context.Context) error {
	return r.record(ctx, "Get", 0, func() (digest, error) {
		return latestQuery.Get(ctx, r.value, false)
	})
}

// serves returns nil if a command and a read each succeed in time.
func (r *replica) serves(ctx context.Context, limit time.Duration) error {
	writing, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := r.propose(writing, 0); err != nil {
		return fmt.Errorf("Propose: %w", err)
	}
	reading, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := r.read(reading); err != nil {
		return fmt.Errorf("Read: %w", err)
	}
	return nil
}

// record makes a call, and adds it to the history of its group.
func (r *replica) record(
	ctx context.Context, method string, value int, call func() (digest, error),
) (err error) {
	g, start := r.group, time.Now()
	o := historytest.Operation{
		Call:  fmt.Sprintf("%s of %v at %s", method, r, time.Now().UTC().Format("15:04:05.000000")),
		Value: value, Begin: g.clock.Add(1),
	}
	o.Result, err = call()
	o.End, o.Outcome = g.clock.Add(1), historytest.OutcomeOf(err)
	if err != nil {
		o.Detail = err.Error()
		if s := r.program.scenario; s.isCalm && !r.isExpected(ctx, err, time.Since(start)) {
			s.report("calm: %s has the error %v", o.Call, err)
		}
	}
	// A client may see a tombstone while slow disks still erase. The repair checks this claim: it
	// does not repeat the deletion, and requires that all members end.
	if errors.Is(err, raftactor.ErrDeleted) && g.isDoomed.Load() {
		g.isDeleted.Store(true)
	}
	r.program.checkReturn(ctx, o.Call, start)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.history = append(g.history, o)
	if err == nil {
		g.acknowledged = max(g.acknowledged, o.Result.Length)
	}
	return err
}

// checkReturn reports a call that has outlasted its context, unless its program was frozen. The
// call may also have begun late, after one at a frozen program.
func (p *program) checkReturn(ctx context.Context, call string, start time.Time) {
	deadline, _ := ctx.Deadline()
	late := min(time.Since(deadline), time.Since(start),
		time.Since(time.Unix(0, p.frozenUntil.Load())))
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && late > answerTime {
		p.scenario.report("liveness: %s returns %v after its context", call, time.Since(deadline))
	}
}

// length returns the highest one that a caller has seen.
func (g *group) length() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.acknowledged
}

// checkHistory is called while no call is in progress.
func (s *scenario) checkHistory(g *group) {
	if err := historytest.Check(g.history, g.ledger.values()); err != nil {
		s.report("safety: %v: %v", g, err)
	}
}
