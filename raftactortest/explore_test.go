package raftactortest_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// counting returns a scenario that checks that each command has the effect that its outcome states.
func counting(t *testing.T) raftactortest.Scenario[value] {
	var applied, unknown atomic.Int64
	return raftactortest.Scenario[value]{
		Program: openTotal,
		Work: func(ctx context.Context, v value, _ *rand.Rand) error {
			_, err := v.Propose(ctx, change{Add: 1})
			if err == nil {
				applied.Add(1)
			} else if !errors.Is(err, raft.ErrNotApplied) {
				unknown.Add(1)
			}
			return err
		},
		Check: func(f *fleet) {
			got, least := int64(read(t, f.Process(1)).Sum), applied.Load()
			if got < least || got > least+unknown.Load() {
				t.Errorf("got the sum %d, want %d and at most %d more", got, least, unknown.Load())
			}
		},
	}
}

func TestACorrectProgramPassesUnderFaults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		processes int
		upgrade   raftactortest.Program[value]
	}{
		"one process":    {processes: 1},
		"two processes":  {processes: 2},
		"five processes": {processes: 5},
		"an upgrade":     {upgrade: programOf(2, applyChange)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			raftactortest.Explore(t, 1, func(t *testing.T) raftactortest.Scenario[value] {
				s := counting(t)
				s.Processes, s.Upgrade = c.processes, c.upgrade
				return s
			})
		})
	}
}

// A program that relies on the group's ID once there is a leader has the fault of an early cursor.
func TestOnlyExploreShowsAProgramTheStepsOfTheFounding(t *testing.T) {
	sampletest.SkipIfQuick(t)
	watching := func(hasSeen *atomic.Bool) raftactortest.Program[value] {
		return func(
			ctx context.Context, system *actor.ActorSystem, o raftactor.Options,
		) (value, error) {
			v, err := openTotal(ctx, system, o)
			if err != nil {
				return nil, err
			}
			go func() {
				for leaderSeen := 0; ; time.Sleep(500 * time.Microsecond) {
					s, err := v.Status(ctx)
					if err != nil || s.GroupId != 0 {
						return
					}
					if s.Leader != 0 {
						leaderSeen++
					}
					hasSeen.CompareAndSwap(false, leaderSeen > 5 && s.LastIndex <= 3)
				}
			}()
			return v, nil
		}
	}
	var inRun atomic.Bool
	raftactortest.Run(t, 3, watching(&inRun), func(t *testing.T, _ *fleet) {
		if inRun.Load() {
			t.Error("Run has had a leader without an ID for 3 ms")
		}
	})
	raftactortest.Explore(t, 3, func(t *testing.T) raftactortest.Scenario[value] {
		var hasSeen atomic.Bool
		s := counting(t)
		s.Program = watching(&hasSeen)
		work := s.Work
		s.Work = func(ctx context.Context, v value, random *rand.Rand) error {
			if !hasSeen.Load() {
				t.Error("the founding has had no leader without an ID")
			}
			return work(ctx, v, random)
		}
		return s
	})
}
