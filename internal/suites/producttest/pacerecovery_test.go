package producttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheCommandsOfAStoppedActorTimeOutUnlessTheirValueCloses(t *testing.T) {
	const count, each = 150, 100 * time.Millisecond
	for name, c := range map[string]struct {
		end              func(*choreValue, context.Context) error
		wantMin, wantMax int
	}{
		"open":     {func(*choreValue, context.Context) error { return nil }, 45, 55},
		"Close":    {(*choreValue).Close, count, count},
		"Shutdown": {(*choreValue).Shutdown, count, count},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g := newChoreGroup(t, w, 1, func(*raftactor.Options) {}, doChore)
				before, err := g.witness.Propose(t.Context(), 0)
				must(t, err)
				newProbe(g.system).do(func(ctx actor.Context) {
					for range count {
						g.sender.Ask(ctx, each, func(int, error) {})
					}
					ctx.Stop(ctx.Self())
				})
				time.Sleep(time.Second)
				must(t, c.end(g.sender, context.Background()))
				time.Sleep(count * each)
				after, err := g.witness.Propose(t.Context(), 0)
				must(t, err)
				if got := after - before - 1; got < c.wantMin || got > c.wantMax {
					t.Errorf("got %d applied commands, want %d to %d", got, c.wantMin, c.wantMax)
				}
			})
		})
	}
}

func TestInAnOutageEachCommandTimesOutAndFewAreUnknown(t *testing.T) {
	withChores(t, func(t *testing.T, g choreGroup) {
		_, err := g.sender.Propose(t.Context(), 0)
		must(t, err)
		g.senderProcess.Silence()
		defer g.senderProcess.Heal()
		var proposals []*raftactor.Proposal[int]
		for range 300 {
			proposals = append(proposals, g.sender.Submit(timeout(t, askTimeout), 0))
			time.Sleep(50 * time.Millisecond)
		}
		unknown := 0
		for _, p := range proposals {
			_, err := p.Result()
			if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, raft.ErrOverloaded) {
				t.Fatalf("got %v, want a timeout and no overload", err)
			}
			if errors.Is(err, raft.ErrUnknown) {
				unknown++
			}
		}
		if unknown > len(proposals)/10 {
			t.Errorf("got %d unknown outcomes, want at most a tenth of %d", unknown, len(proposals))
		}
	})
}

func TestADrainLosesNoSlowImportOfALeadership(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const count = 100
		g := newChoreGroup(t, w, 0, func(*raftactor.Options) {}, doChore)
		before, err := g.witness.Propose(t.Context(), 0)
		must(t, err)
		_, err = g.sender.WhileLeading(func(l *raftactor.Leadership[chore, int]) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					for range count {
						l.Ask(ctx, 250*time.Millisecond, nil)
					}
				}
			})
		})
		must(t, err)
		time.Sleep(2 * time.Second)
		must(t, raftactor.Drain(timeout(t, time.Minute), g.system))
		after, err := g.witness.Propose(t.Context(), 0)
		if got := after - before - 1; got != count {
			t.Errorf("got %d applied commands and %v, want %d", got, err, count)
		}
	})
}

// The first command of a value has no result before it from which the pace could learn.
func TestAFirstCommandWaitsForTheEndOfAnOutageUntilItsDeadline(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const limit = 20 * time.Second
		g := newListGroup(t, w, withLimits(raft.Limits{RequestTimeout: limit}))
		for _, p := range g.processes[:2] {
			p.Silence()
			time.AfterFunc(limit*82/100, p.Heal)
		}
		submitted, asked := g.values[3].Submit(timeout(t, limit), numbered{}), make(chan error, 1)
		newProbe(g.processes[2].System).do(func(ctx actor.Context) {
			g.values[2].Ask(ctx, numbered{}, func(_ string, err error) { asked <- err })
		})
		if _, err := submitted.Result(); err != nil {
			t.Errorf("Submit: %v", err)
		}
		if err := <-asked; err != nil {
			t.Errorf("Ask: %v", err)
		}
	})
}
