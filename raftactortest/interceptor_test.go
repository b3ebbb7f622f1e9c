package raftactortest_test

import (
	"context"
	"errors"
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
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftactortest"
)

func TestALostReplyFailsOneCommandAfterItsEffect(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 3, openTotal, func(t *testing.T, f *fleet) {
		for k, p := range []*process{f.Process(2), f.Add(connect)} {
			p.LoseReply()
			read(t, p)
			_, err := p.App().Propose(t.Context(), change{Add: 1})
			if !errors.Is(err, raft.ErrUnknown) {
				t.Errorf("%v: got %v, want ErrUnknown", p, err)
			}
			add(t, p, 2*k+2)
		}
	})
}

func TestCompactEndsTheStreamOfAMemberThatHasMissedCommands(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for number := 1; number <= 3; number++ {
		var gaps atomic.Int64
		raftactortest.Run(t, 3, following(&gaps), func(t *testing.T, f *fleet) {
			behind, other := f.Process(number), f.Process(number%3+1)
			add(t, behind, 1)
			behind.Cut()
			add(t, other, 2)
			f.Compact()
			behind.Heal()
			time.Sleep(5 * time.Second)
			if got := read(t, behind).Sum; got != 2 || gaps.Load() != 1 {
				t.Errorf("%v: got the sum %d and %d gaps, want 2 and 1", behind, got, gaps.Load())
			}
		})
	}
}

// withActor returns a program with an actor beside the value.
func withActor(receive func(actor.Context, value)) program {
	return func(ctx context.Context, s *actor.ActorSystem, o raftactor.Options) (value, error) {
		v, err := openTotal(ctx, s, o)
		if err == nil {
			s.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) { receive(ctx, v) }))
		}
		return v, err
	}
}

// following returns a program that counts the gaps in its subscription.
func following(gaps *atomic.Int64) program {
	return withActor(func(ctx actor.Context, v value) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.Subscribe(ctx)
		case *raftactor.SubscriptionEnded:
			if errors.Is(m.Err, raft.ErrCompacted) {
				gaps.Add(1)
				v.Subscribe(ctx)
			}
		}
	})
}

func TestAnActorThatRepeatsARequestToAClosedMemberDoesNotSpin(t *testing.T) {
	t.Parallel()
	again := func(ctx actor.Context) { ctx.Send(ctx.Self(), "again") }
	for name, request := range map[string]func(actor.Context, value){
		"Ask": func(ctx actor.Context, v value) {
			v.Ask(ctx, change{}, func(int, error) { again(ctx) })
		},
		"AskRead": func(ctx actor.Context, v value) {
			v.AskRead(ctx, func(*total, error) { again(ctx) })
		},
		"AskReadLocal": func(ctx actor.Context, v value) {
			v.AskReadLocal(ctx, 0, func(*total, uint64, error) { again(ctx) })
		},
		"Subscribe": func(ctx actor.Context, v value) { v.Subscribe(ctx) },
	} {
		var tries atomic.Int64
		repeating := withActor(func(ctx actor.Context, v value) {
			switch ctx.Message().(type) {
			case *actor.Started:
				<-v.Done()
				time.Sleep(time.Millisecond) // reads may succeed until Close has returned
				again(ctx)
			case *raftactor.SubscriptionEnded, string:
				if tries.Add(1) < 1000 {
					request(ctx, v)
				}
			}
		})
		raftactortest.Run(t, 1, repeating, func(t *testing.T, f *fleet) {
			err := f.Process(1).App().Close(t.Context())
			time.Sleep(time.Second)
			if got := tries.Load(); err != nil || got < 50 || got > 200 {
				t.Errorf("%s: got %v and %d tries in a second, want about 100", name, err, got)
			}
		})
	}
}

// A numbered command is one of a series that must keep its order.
type numbered struct{ Series, Number int }

// A numberedLog lists its commands, and returns each as its result.
type numberedLog = *raftactor.Value[[]numbered, numbered, numbered]

// probedLog returns a program, and a probe that counts its bursts at the product's own threshold.
func probedLog() (raftactortest.Program[numberedLog], *persystem.BurstProbe) {
	probe := &persystem.BurstProbe{From: slices.Max(simtest.BurstThresholds)}
	return func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (numberedLog, error) {
		persystem.EdgesOf(s).Bursts = probe
		o.NoPacing = o.ID == 2 // pacing holds back all but the first commands of a short series
		return raftactor.Open(s, "log", o, func(all *[]numbered, c numbered) (numbered, error) {
			*all = append(*all, c)
			return c, nil
		})
	}, probe
}

// A sender has count commands in flight at once, and passes the outcome of each to done.
type sender func(
	ctx context.Context, l numberedLog, series, count int, done func(c, result numbered, err error),
)

func submitSeries(
	ctx context.Context, l numberedLog, series, count int, done func(c, result numbered, err error),
) {
	proposals := make([]*raftactor.Proposal[numbered], count)
	for k := range proposals {
		proposals[k] = l.Submit(ctx, numbered{series, k + 1})
	}
	for k, p := range proposals {
		result, err := p.Result()
		done(numbered{series, k + 1}, result, err)
	}
}

// proposeAtOnce promises no order, so each command has a series of its own.
func proposeAtOnce(
	ctx context.Context, l numberedLog, series, count int, done func(c, result numbered, err error),
) {
	var callers sync.WaitGroup
	for k := range count {
		callers.Go(func() {
			c := numbered{series + k, 1}
			result, err := l.Propose(ctx, c)
			done(c, result, err)
		})
	}
	callers.Wait()
}

// burstLength is a number of commands in flight at which a client forms bursts.
const burstLength = 40

func TestConcurrentCommandsFormBurstsAndKeepTheirOwnFates(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]sender{"Submit": submitSeries, "Propose": proposeAtOnce} {
		open, probe := probedLog()
		raftactortest.Run(t, 3, open, func(t *testing.T, f *raftactortest.Fleet[numberedLog]) {
			p := f.Process(2)
			var losses atomic.Int64
			done := func(c, result numbered, err error) {
				if errors.Is(err, raft.ErrUnknown) {
					losses.Add(1)
				} else if err != nil || result != c {
					t.Errorf("%s: got %v and %v, want %v", name, result, err, c)
				}
			}
			send(t.Context(), p.App(), 0, 1, done) // opens the session
			p.LoseReply()
			send(t.Context(), p.App(), 1, burstLength, done)
			if formed := probe.Formed.Load(); formed == 0 || losses.Load() != 1 {
				t.Errorf("%s: got %d bursts and %d lost replies, want some and 1",
					name, formed, losses.Load())
			}
		})
	}
}

func TestFailedCommandsKeepTheirPromises(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	raftactortest.Explore(t, 1, func(t *testing.T) raftactortest.Scenario[numberedLog] {
		var outcomes sync.Map
		open, probe := probedLog()
		work := func(ctx context.Context, l numberedLog, random *rand.Rand) error {
			send, count := submitSeries, 3
			switch random.IntN(40) {
			case 0:
				count = burstLength
			case 1:
				send, count = proposeAtOnce, burstLength
			}
			send(ctx, l, random.Int(), count, func(c, result numbered, err error) {
				if outcomes.Store(c, err); err == nil && result != c {
					t.Errorf("%v has got the result of %v", c, result)
				}
			})
			return nil
		}
		check := func(f *raftactortest.Fleet[numberedLog]) {
			see := func(all *[]numbered) { expectOutcomes(t, *all, &outcomes) }
			if err := f.Process(1).App().Read(t.Context(), see); err != nil {
				t.Error(err)
			}
			if probe.Formed.Load() == 0 {
				t.Error("no burst was formed")
			}
		}
		return raftactortest.Scenario[numberedLog]{Program: open, Work: work, Check: check}
	})
}

// expectOutcomes compares the applied commands with the errors of their callers.
func expectOutcomes(t *testing.T, applied []numbered, outcomes *sync.Map) {
	last := map[int]int{}
	for _, c := range applied {
		outcome, _ := outcomes.LoadAndDelete(c)
		err, _ := outcome.(error)
		if c.Number <= last[c.Series] || errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("%v was applied after number %d, with the error %v", c, last[c.Series], err)
		}
		last[c.Series] = c.Number
	}
	for c, err := range outcomes.Range {
		if err == nil {
			t.Errorf("%v was acknowledged, and not applied", c)
		}
	}
}
