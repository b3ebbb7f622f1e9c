package producttest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func upgradingWithOrderPerActor(processes []*simtest.Process) {
	upgradedButOne(processes)
	for _, p := range processes {
		p.Options.OrderPerActor, p.Options.Limits.RequestTimeout = true, 20*time.Second
	}
}

// askInNewActor returns the errors of the commands, in their order.
func askInNewActor(system *actor.ActorSystem, ask askNumbered, all ...numbered) <-chan error {
	outcomes := make(chan error, len(all))
	newProbe(system).do(func(ctx actor.Context) {
		for _, c := range all {
			ask(ctx, c, func(_ string, err error) { outcomes <- err })
		}
	})
	return outcomes
}

func TestWithOrderPerActorANewCommandHoldsUpOnlyItsSender(t *testing.T) {
	forEachSender(t, upgradingWithOrderPerActor, func(t *testing.T, g *listGroup, sender int) {
		v, system, ctx := g.values[sender], g.processes[sender].System, patient(t)
		start := time.Now()
		held := askInNewActor(system, v.Ask, numbered{N: 1, Needs: 2}, numbered{N: 2, Needs: 1})
		submitted := []*listProposal{
			v.Submit(ctx, numbered{N: 3, Needs: 2}), v.Submit(ctx, numbered{N: 4, Needs: 1}),
		}
		must(t, <-askInNewActor(system, v.Ask, numbered{Needs: 1}))
		if took := time.Since(start); took > 300*time.Millisecond {
			t.Errorf("the command of another actor took %v", took)
		}
		time.Sleep(5 * time.Second)
		g.expectFirst(1)
		must(t, g.values[2].Close(ctx))
		g.processes[2].Options.Version = 2
		g.open(2)
		must(t, errors.Join(<-held, <-held))
		awaitAll(t, submitted)
		g.expectFirst(5)
	})
}

func TestWithOrderPerActorASenderGoesOnAfterATimeout(t *testing.T) {
	forEachSender(t, upgradingWithOrderPerActor, func(t *testing.T, g *listGroup, sender int) {
		v := g.values[sender]
		short, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		tooNew := v.Submit(short, numbered{N: -1, Needs: 2})
		awaitAll(t, []*listProposal{v.Submit(patient(t), numbered{Needs: 1})})
		_, err := tooNew.Result()
		want := []error{raft.ErrChangeInProgress, raft.ErrNotApplied, context.DeadlineExceeded}
		if slices.ContainsFunc(want, func(target error) bool { return !errors.Is(err, target) }) {
			t.Errorf("got %v, want %v", err, want)
		}
		last := v.Submit(t.Context(), numbered{N: -1, Needs: 2})
		wantGivenUp(t, v.Close(patient(t)))
		if _, err := last.Result(); !errors.Is(err, raft.ErrClosed) {
			t.Errorf("got %v after Close, want ErrClosed", err)
		}
		g.expectFirst(1)
	})
}

func TestOrderPerActorAppliesToALeadership(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, upgradingWithOrderPerActor)
		l, system := g.leadership(), g.processes[0].System
		held := askInNewActor(system, l.Ask, numbered{N: 1, Needs: 2})
		must(t, <-askInNewActor(system, l.Ask, numbered{Needs: 1}))
		must(t, g.values[0].StepDown(patient(t)))
		if err := <-held; !errors.Is(err, raft.ErrFenced) {
			t.Errorf("got %v, want ErrFenced", err)
		}
	})
}

func TestWithOrderPerActorAnAllowedCommandWaitsForItsSender(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, upgradingWithOrderPerActor)
		v, system := g.values[0], g.processes[0].System
		must(t, <-askInNewActor(system, v.Ask, numbered{Needs: 1}))
		askInNewActor(system, v.Ask, numbered{N: 1, Needs: 2}, numbered{N: 2, Needs: 1})
		time.Sleep(time.Second)
		g.expectFirst(1)
	})
}
