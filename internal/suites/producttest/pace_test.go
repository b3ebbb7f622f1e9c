package producttest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A chore is a command that takes its time. The state counts those that are done.
type (
	chore      = time.Duration
	choreValue = raftactor.Value[int, chore, int]
)

func doChore(done *int, c chore) (int, error) {
	time.Sleep(c)
	*done++
	return *done, nil
}

// A choreGroup has three members, of which the first leads, and a client. One of them is the
// sender.
type choreGroup struct {
	t                             *testing.T
	sender                        *choreValue
	system                        *actor.ActorSystem
	witness                       *choreValue
	senderProcess, witnessProcess *simtest.Process
}

func withChores(t *testing.T, test func(*testing.T, choreGroup)) {
	for name, position := range senderPositions {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				test(t, newChoreGroup(t, w, position, func(*raftactor.Options) {}, doChore))
			})
		})
	}
}

func newChoreGroup(
	t *testing.T, w *simtest.World, position int, configure func(*raftactor.Options),
	apply func(*int, chore) (int, error),
) choreGroup {
	processes, values := append(w.Processes(3), w.Process()), []*choreValue(nil)
	keep := func(v *choreValue, err error) {
		must(t, err)
		t.Cleanup(func() { v.Close(context.Background()) })
		values = append(values, v)
	}
	for _, p := range processes[:3] {
		configure(&p.Options)
		keep(raftactor.Open(p.System, "chores", p.Options, apply))
	}
	o := raftactor.Options{Insecure: true}
	configure(&o)
	keep(raftactor.Connect(processes[3].System, "chores", processes[1].Address, o, apply))
	must(t, values[0].Read(patient(t), func(*int) {}))
	must(t, values[0].TransferLeadership(patient(t), 1))
	// A sender that meets the election leaves its own member, and may later repeat commands.
	time.Sleep(100 * time.Millisecond)
	sender := processes[position]
	return choreGroup{t, values[position], sender.System, values[2], sender, processes[2]}
}

// expectDone wants so many commands applied, each with one entry.
func (g choreGroup) expectDone(want int) {
	g.t.Helper()
	const otherEntriesMax = 12
	got, err := g.witness.Propose(patient(g.t), 0)
	if entries := int(g.witness.WriteIndex()); err != nil || got-1 != want ||
		entries > want+otherEntriesMax {
		g.t.Errorf("got %d commands in %d entries and %v, want %d", got-1, entries, err, want)
	}
}

// outcomes counts those of commands. One goroutine or actor owns it.
type outcomes struct{ applied, overloaded, others int }

func (o *outcomes) add(_ int, err error) {
	switch {
	case err == nil:
		o.applied++
	case errors.Is(err, raft.ErrOverloaded) && errors.Is(err, raft.ErrNotApplied):
		o.overloaded++
	default:
		o.others++
	}
}

func TestABurstThatOutlastsItsTimeoutHasOnlyKnownOutcomes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for each, count := range map[chore]int{
		time.Millisecond: 6000, 10 * time.Millisecond: 1000, 100 * time.Millisecond: 100,
	} {
		t.Run(each.String(), func(t *testing.T) {
			withChores(t, func(t *testing.T, g choreGroup) {
				_, err := g.sender.Submit(patient(t), 0).Result() // a quick one is no measure
				must(t, err)
				start := time.Now()
				got := g.ask(count, each)()
				took, fitting := time.Since(start), int(5*time.Second/each)
				if got.others > 0 || got.applied < fitting*85/100 || took > 5600*time.Millisecond {
					t.Errorf("got %+v after %v, and %d commands fit into 5 s", got, took, fitting)
				}
				g.expectDone(1 + got.applied)
			})
		})
	}
}

func TestABurstWithinItsTimeoutSucceeds(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		const count = 450
		if got := g.ask(count, 10*time.Millisecond)(); got.applied != count {
			t.Errorf("got %+v, want %d applied", got, count)
		}
		g.expectDone(count)
	})
}

func TestWithNoPacingABurstCanUseAllOfItsTime(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		v, err := raftactor.Open(w.System(), "chores", raftactor.Options{NoPacing: true}, doChore)
		must(t, err)
		defer v.Close(t.Context())
		must(t, v.Read(patient(t), func(*int) {}))
		ctx := timeout(t, time.Second)
		var proposals []*raftactor.Proposal[int]
		for range 195 {
			proposals = append(proposals, v.Submit(ctx, 5*time.Millisecond))
		}
		for _, p := range proposals {
			_, err := p.Result()
			must(t, err)
		}
	})
}

func TestSubmitSendsNoCommandThatCannotFinishInTime(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		var proposals []*raftactor.Proposal[int]
		for range 600 {
			proposals = append(proposals, g.sender.Submit(ctx, 10*time.Millisecond))
		}
		var got outcomes
		for _, p := range proposals {
			got.add(p.Result())
		}
		if got.others > 0 || got.applied < 250 {
			t.Errorf("got %+v, and 300 commands fit", got)
		}
		g.expectDone(got.applied)
	})
}

func TestAShortDeadlineRepeatsNoOtherCommand(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		const count = 400
		var last *raftactor.Proposal[int]
		for range count {
			last = g.sender.Submit(t.Context(), 10*time.Millisecond)
		}
		time.Sleep(100 * time.Millisecond)
		for range 20 {
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Millisecond)
			_, _ = g.sender.Propose(ctx, 0)
			cancel()
			time.Sleep(7 * time.Millisecond)
		}
		_, err := last.Result()
		must(t, err)
		g.expectDone(count + 20)
	})
}

// runJob has an actor send commands for 8 s of work, and stops it.
func (g choreGroup) runJob(done func(int, error)) (count int) {
	p, count := newProbe(g.system), 400
	p.do(func(ctx actor.Context) {
		for range count {
			g.sender.Ask(ctx, 20*time.Millisecond, done)
		}
	})
	must(g.t, g.system.Root.PoisonFuture(p.pid).Wait())
	return count
}

func TestACloseWithTimeFinishesTheCommandsThatNoCallerAwaits(t *testing.T) {
	for name, c := range map[string]struct {
		done func(int, error)
		end  func(*testing.T, *choreValue) error
	}{
		"Close, no callback": {nil, func(t *testing.T, v *choreValue) error { return v.Close(patient(t)) }},
		"Shutdown, stopped actor": {func(int, error) {}, func(t *testing.T, v *choreValue) error {
			return v.Shutdown(t.Context())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withChores(t, func(t *testing.T, g choreGroup) {
				count := g.runJob(c.done)
				must(t, c.end(t, g.sender))
				g.expectDone(count)
			})
		})
	}
}

func TestAShutdownWithoutEnoughTimeNamesWhatItHasGivenUp(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		count, left := g.runJob(nil), 0
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		err := g.sender.Shutdown(ctx)
		_, _ = fmt.Sscanf(fmt.Sprint(err),
			`raftactor: shutting "chores" down: raft: outcome unknown: %d commands`, &left)
		if !errors.Is(err, raft.ErrUnknown) || left == 0 {
			t.Fatalf("got %v, want the number of unfinished commands", err)
		}
		if got, err := g.witness.Propose(patient(t), 0); got-1 != count { // all have been sent
			t.Errorf("got %d commands and %v, want %d", got-1, err, count)
		}
	})
}

func TestCloseKeepsTheTimeoutOfACommandThatACallerAwaits(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		start, await := time.Now(), g.ask(400, 20*time.Millisecond)
		must(t, g.sender.Close(patient(t)))
		got := await()
		if took := time.Since(start); got.others > 0 || got.overloaded == 0 || took > 6*time.Second {
			t.Errorf("got %+v after %v, want known outcomes after 5 s", got, took)
		}
	})
}

// The member does not await the result of the command that is running when the time is up.
func TestACloseThatGivesUpKeepsTheResultsSoFar(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, applied := w.Founder(), 0
		v, err := raftactor.Open(p.System, "chores", p.Options, func(done *int, c chore) (int, error) {
			defer func() { applied++ }()
			return doChore(done, c)
		})
		must(t, err)
		var proposals []*raftactor.Proposal[int]
		for range 500 {
			proposals = append(proposals, v.Submit(t.Context(), 7*time.Millisecond))
		}
		time.Sleep(time.Second) // all are in flight
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		wantGivenUp(t, v.Close(ctx))
		var got outcomes
		for _, p := range proposals {
			got.add(p.Result())
		}
		if got.applied < applied-1 || got.others == 0 {
			t.Errorf("got %+v, want %d applied, and some that are given up", got, applied)
		}
	})
}

// ask has an actor send commands, and returns a function that awaits their outcomes.
func (g choreGroup) ask(count int, each chore) (await func() outcomes) {
	p, got := newProbe(g.system), outcomes{}
	p.do(func(ctx actor.Context) {
		for range count {
			g.sender.Ask(ctx, each, got.add)
		}
	})
	return func() outcomes {
		must(g.t, raftactor.Poison(patient(g.t), g.system, p.pid))
		return got
	}
}

func TestTheBurstsOfSeveralSendersHaveOnlyKnownOutcomes(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Second} {
		withChores(t, func(t *testing.T, g choreGroup) {
			other := choreGroup{t: t, sender: g.witness, system: g.witnessProcess.System}
			first := g.ask(600, 10*time.Millisecond)
			time.Sleep(pause)
			second := other.ask(600, 10*time.Millisecond)
			if a, b := first(), second(); a.others+b.others > 0 || a.applied+b.applied < 350 {
				t.Errorf("%v apart: got %+v and %+v, and 500 commands fit", pause, a, b)
			}
		})
	}
}

func TestASingleDelayRejectsNoCommand(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		slow := g.witness.Submit(patient(t), 3500*time.Millisecond)
		time.Sleep(100 * time.Millisecond)
		if got := g.ask(500, 0)(); got.applied != 500 {
			t.Errorf("got %+v, want 500 applied", got)
		}
		_, err := slow.Result()
		must(t, err)
	})
}

func TestADeadlineWithoutTimeToMeasureHoldsNoCommandBack(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, nil)
		propose(t, g.values[3], numbered{})
		g.processes[3].SetLink(simtest.Link{Delay: 150 * time.Millisecond})
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		var all []*listProposal
		for range 100 {
			all = append(all, g.values[3].Submit(ctx, numbered{}))
		}
		awaitAll(t, all)
	})
}

// A process closes its groups in turn, so their waits would add up.
func TestCloseDoesNotAwaitCommandsThatTheirSendersRepeat(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const count, each = 50, 20 * time.Millisecond
		g := newChoreGroup(t, w, 0, func(*raftactor.Options) {}, doChore)
		var proposals []*raftactor.Proposal[int]
		for range count {
			proposals = append(proposals, g.witness.Submit(t.Context(), each))
		}
		time.Sleep(5 * each)
		start := time.Now()
		must(t, g.sender.Close(patient(t)))
		if took := time.Since(start); took > 10*each {
			t.Errorf("Close has taken %v, want at most %v", took, 10*each)
		}
		for k, p := range proposals {
			if got, err := p.Result(); got != k+1 || err != nil {
				t.Errorf("got %d and %v, want %d", got, err, k+1)
			}
		}
	})
}
