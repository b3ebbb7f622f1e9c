package raftactortest_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// A metronome has an alarm for each second, even for those that it has missed.
type metronome struct{ Next time.Time }

type beat struct{ raftactor.Meta }

func (m *metronome) Alarm() (time.Time, beat, bool) { return m.Next, beat{}, !m.Next.IsZero() }

func applyBeat(m *metronome, b beat) (time.Time, error) {
	if m.Next.IsZero() {
		m.Next = b.Time
	}
	if !b.Time.Before(m.Next) {
		m.Next = m.Next.Add(time.Second)
	}
	return m.Next, nil
}

func TestALateReplayAllowsPeriodicAlarmsAndAStartThatNeedsAQuorum(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type app = *raftactor.Value[metronome, beat, time.Time]
	for _, processes := range []int{1, 3} {
		t.Run(fmt.Sprint(processes, " processes"), func(t *testing.T) {
			var lateStarts atomic.Int64
			open := func(
				ctx context.Context, s *actor.ActorSystem, o raftactor.Options,
			) (app, error) {
				v, err := raftactor.Open(s, "metronome", o, applyBeat)
				if err != nil {
					return nil, err
				}
				if time.Now().Year() > 2000 {
					lateStarts.Add(1)
				}
				return v, v.Read(ctx, func(*metronome) {})
			}
			raftactortest.Explore(t, 1, func(*testing.T) raftactortest.Scenario[app] {
				return raftactortest.Scenario[app]{
					Processes: processes, Program: open, LateReplay: true,
					Work: func(ctx context.Context, v app, _ *rand.Rand) error {
						_, err := v.Propose(ctx, beat{})
						return err
					},
				}
			})
			if got := lateStarts.Load(); got != int64(processes) {
				t.Errorf("got %d starts after a year, want %d", got, processes)
			}
		})
	}
}
