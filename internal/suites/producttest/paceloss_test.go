package producttest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// askTimeout is the default of Limits.RequestTimeout.
const askTimeout = 5 * time.Second

// An askRun is a series of equal commands, which follows a pause.
type askRun struct {
	pause, each time.Duration
	count       int
	hasCallback bool
}

// An askPlan has the runs of one actor. Its commands are numbered from 1 up.
type askPlan struct {
	position int // one of senderPositions
	runs     []askRun
	// timeout is RequestTimeout, and closeTime that of a Close after the last run. Both may be
	// zero.
	timeout, closeTime time.Duration
}

// An askOutcome has the numbers of the applied commands in their order, and the callbacks' times
// and errors by those numbers.
type askOutcome struct {
	applied []int
	took    map[int]time.Duration
	errs    map[int]error
}

func (o askOutcome) hasApplied(number int) bool {
	_, found := slices.BinarySearch(o.applied, number)
	return found
}

// play sends the commands to a healthy group. A chore has its number in place of its nanoseconds.
func (plan askPlan) play(t *testing.T, noPacing bool) askOutcome {
	got := askOutcome{took: map[int]time.Duration{}, errs: map[int]error{}}
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var mu sync.Mutex // guards got
		g := newChoreGroup(t, w, plan.position, func(o *raftactor.Options) {
			o.NoPacing, o.Limits.RequestTimeout = noPacing, plan.timeout
		}, func(done *int, c chore) (int, error) {
			mu.Lock()
			if number := int(c % time.Millisecond); number > 0 && *done == len(got.applied) {
				got.applied = append(got.applied, number) // by the first member that gets here
			}
			mu.Unlock()
			time.Sleep(c.Truncate(time.Millisecond))
			*done += min(1, int(c%time.Millisecond))
			return *done, nil
		})
		sender, next := newProbe(g.system), 0
		for _, r := range plan.runs {
			time.Sleep(r.pause)
			sender.do(func(ctx actor.Context) {
				for range r.count {
					next++
					number, start := next, time.Now()
					done := func(_ int, err error) {
						mu.Lock()
						defer mu.Unlock()
						got.took[number], got.errs[number] = time.Since(start), err
					}
					if !r.hasCallback {
						done = nil
					}
					g.sender.Ask(ctx, r.each+chore(number), done)
				}
			})
		}
		if plan.closeTime > 0 {
			_ = g.sender.Close(timeout(t, plan.closeTime)) // it may end in the middle of a command
		}
		for before := -1; ; time.Sleep(2 * askTimeout) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			count, err := g.witness.Propose(ctx, 0)
			cancel()
			if must(t, err); count == before {
				return
			}
			before = count
		}
	})
	if !slices.IsSorted(got.applied) {
		t.Errorf("%+v: the commands have changed their order", plan)
	}
	return got
}

// randomAskPlan returns bursts that need from a fraction of their timeout to several times as long.
func randomAskPlan(random *rand.Rand) askPlan {
	const ms = time.Millisecond
	plan := askPlan{position: []int{0, 1, 3}[random.IntN(3)]}
	for range 2 + random.IntN(5) {
		r := askRun{
			each:        ms * []time.Duration{0, 1, 5, 20, 100, 700}[random.IntN(6)],
			hasCallback: random.IntN(3) > 0,
		}
		work := time.Duration(random.Int64N(int64(3 * time.Second)))
		r.count = 1 + int(work/max(r.each, 5*ms))
		if random.IntN(3) == 0 {
			r.pause = time.Duration(random.Int64N(int64(2 * time.Second)))
		}
		plan.runs = append(plan.runs, r)
	}
	return plan
}

// expectNoLoss compares a paced run with one under NoPacing.
func (plan askPlan) expectNoLoss(t *testing.T) (paced askOutcome) {
	t.Helper()
	unpaced, paced := plan.play(t, true), plan.play(t, false)
	var lost []int
	for _, number := range unpaced.applied {
		took, hasCallback := unpaced.took[number]
		isEarly := unpaced.errs[number] == nil && took <= askTimeout*9/10 &&
			plan.timeout+plan.closeTime == 0
		if (!hasCallback || isEarly) && !paced.hasApplied(number) {
			lost = append(lost, number)
		}
	}
	if len(unpaced.applied) == 0 || len(lost) > 0 {
		t.Errorf("%+v: of %d commands, the pacing loses %v", plan, len(unpaced.applied), lost)
	}
	return paced
}

func TestPacingLosesNoCommandThatWouldBeAppliedWithoutIt(t *testing.T) {
	for seed := range sampletest.Rounds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			randomAskPlan(rand.New(rand.NewPCG(uint64(seed), 0))).expectNoLoss(t)
		})
	}
}

func TestPacingLosesNoCommandWithoutACallback(t *testing.T) {
	const each = 20 * time.Millisecond
	awaited, unawaited := askRun{0, each, 400, true}, askRun{0, each, 400, false}
	for name, plan := range map[string]askPlan{
		"alone":                    {runs: []askRun{unawaited}},
		"alone, then Close":        {runs: []askRun{unawaited}, closeTime: 4 * time.Second},
		"behind others":            {runs: []askRun{awaited, unawaited}},
		"behind others, own limit": {runs: []askRun{awaited, unawaited}, timeout: time.Second},
		"behind others, and Close": {
			runs: []askRun{awaited, unawaited}, closeTime: 4 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			plan.position = 1
			for number, err := range plan.expectNoLoss(t).errs {
				if errors.Is(err, raft.ErrUnknown) && plan.closeTime == 0 {
					t.Fatalf("command %d: got %v, want a known outcome", number, err)
				}
			}
		})
	}
}

// More commands than fit in flight are between the two with a callback.
func TestAFloodWithoutCallbacksDelaysNoCallbackBeyondItsTimeout(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const each = 5 * time.Millisecond
	plan := askPlan{runs: []askRun{{0, each, 50, true}, {0, each, 7000, false}, {0, each, 1, true}}}
	for number, took := range plan.expectNoLoss(t).took {
		if took > askTimeout+50*time.Millisecond {
			t.Errorf("the callback of command %d has taken %v", number, took)
		}
	}
}

// An actor responds in its callbacks, and its callers wait for as long as Ask does.
func TestUnderOverloadEachCallbackComesWithinTheTimeout(t *testing.T) {
	const each = 4 * time.Millisecond
	for name, c := range map[string]struct {
		runs       []askRun
		appliedMin int
	}{
		"a burst": {[]askRun{{0, each, 1500, true}}, 1100},
		"lasting": {slices.Repeat([]askRun{{100 * time.Millisecond, each, 40, true}}, 180), 5000},
	} {
		t.Run(name, func(t *testing.T) {
			got := askPlan{position: 1, runs: c.runs}.play(t, false)
			for number, took := range got.took {
				if err := got.errs[number]; took >= askTimeout || errors.Is(err, raft.ErrUnknown) ||
					errors.Is(err, context.DeadlineExceeded) {
					t.Fatalf("command %d gets %v after %v", number, err, took)
				}
			}
			if len(got.applied) < c.appliedMin {
				t.Errorf("got %d applied commands, want %d", len(got.applied), c.appliedMin)
			}
		})
	}
}

func TestAFloodWithoutCallbacksLeavesTimeForOtherCalls(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const count, others = 2500, 20
		g := newChoreGroup(t, w, 1, func(*raftactor.Options) {}, doChore)
		newProbe(g.system).do(func(ctx actor.Context) {
			for range count {
				g.sender.Ask(ctx, 4*time.Millisecond, nil)
			}
		})
		for range others {
			time.Sleep(100 * time.Millisecond)
			_, err := g.witness.Propose(timeout(t, 1500*time.Millisecond), 0)
			must(t, err)
		}
		must(t, g.sender.Shutdown(t.Context()))
		g.expectDone(count + others)
	})
}

func TestOnlyTheDefaultTimeoutOfAskGivesWay(t *testing.T) {
	plan := askPlan{runs: []askRun{
		{each: 100 * time.Millisecond, count: 23, hasCallback: true},
		{each: 700 * time.Millisecond, count: 2, hasCallback: true},
		{each: 10 * time.Millisecond, count: 200, hasCallback: true},
	}}
	const slack = 50 * time.Millisecond // of shared timeouts and ticks
	for timeout, limit := range map[time.Duration]time.Duration{
		0: askTimeout + 500*time.Millisecond, askTimeout: askTimeout,
	} {
		plan.timeout = timeout
		got := plan.play(t, false)
		for number, took := range got.took {
			if err := got.errs[number]; took > limit+slack || errors.Is(err, raft.ErrUnknown) ||
				err != nil && timeout == 0 && took < askTimeout-2*slack {
				t.Fatalf("RequestTimeout %v: command %d gets %v after %v",
					timeout, number, err, took)
			}
		}
		if timeout == 0 && len(got.applied) < 145 { // 155 fit
			t.Errorf("got %d applied commands, want at least 145", len(got.applied))
		}
	}
}

func TestTheTimeoutOfAskIsExactInAnOutage(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newChoreGroup(t, w, 3, func(*raftactor.Options) {}, doChore)
		start, await := time.Now(), g.ask(1000, 10*time.Millisecond)
		newProbe(g.system).do(func(ctx actor.Context) { g.sender.Ask(ctx, 0, nil) })
		time.Sleep(3 * time.Second)
		g.senderProcess.Silence()
		if await(); time.Since(start) > askTimeout+50*time.Millisecond {
			t.Errorf("the last callback has taken %v, want %v", time.Since(start), askTimeout)
		}
		time.Sleep(askTimeout)
		// The command without a callback was held back, so it outlasts the outage.
		expectText(t, g.sender.Shutdown(patient(t)), "1 commands are unfinished")
	})
}

// The callers of Propose never leave the value idle, and their results do not measure the pace.
func TestAskIsServedBesideSteadyCallersOfPropose(t *testing.T) {
	const each, count = 4 * time.Millisecond, 50
	for _, c := range []struct {
		position, callers int
		hasCallback       bool
	}{{0, 32, true}, {1, 32, false}, {3, 32, true}, {1, 300, true}, {0, 300, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g := newChoreGroup(t, w, c.position, func(*raftactor.Options) {}, doChore)
				var proposed atomic.Int64
				var callers sync.WaitGroup
				end := time.Now().Add(askTimeout + 2*time.Second)
				for range c.callers {
					callers.Go(func() {
						for ; time.Now().Before(end); proposed.Add(1) {
							if _, err := g.sender.Propose(patient(t), each); err != nil {
								t.Error(err)
							}
						}
					})
				}
				time.Sleep(time.Second)
				newProbe(g.system).do(func(ctx actor.Context) {
					var done func(int, error) // a failure shows in the count
					if c.hasCallback {
						done = func(int, error) {}
					}
					for range count {
						g.sender.Ask(ctx, each, done)
					}
				})
				callers.Wait()
				must(t, g.sender.Shutdown(t.Context()))
				g.expectDone(int(proposed.Load()) + count)
			})
		})
	}
}
