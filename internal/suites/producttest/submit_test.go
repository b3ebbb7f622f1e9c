package producttest

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// inFlightMax is the number of commands that a value has in flight before Submit waits.
const inFlightMax = 4096

type sumProposal = raftactor.Proposal[int]

// submitOnes submits commands that each add 1.
func submitOnes(ctx context.Context, v *sumValue, count int) (all []*sumProposal) {
	for range count {
		all = append(all, v.Submit(ctx, 1))
	}
	return all
}

func totalsOf(t *testing.T, all []*sumProposal) (totals []int) {
	t.Helper()
	for _, p := range all {
		total, err := p.Result()
		must(t, err)
		totals = append(totals, total)
	}
	return totals
}

func expectCounting(t *testing.T, totals []int) {
	t.Helper()
	for i, total := range totals {
		if total != i+1 {
			t.Fatalf("result %d is %d, want %d", i, total, i+1)
		}
	}
}

func hasOutcome(p *sumProposal) bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}

func TestSubmittedCommandsKeepTheirOrderWithoutFaults(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, _ *actor.ActorSystem, v *sumValue) {
		all := submitOnes(t.Context(), v, inFlightMax+100)
		expectCounting(t, totalsOf(t, all))
		expectCounting(t, totalsOf(t, all)) // a result can be read again
	})
}

func TestSubmitHasTheErrorsOfPropose(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, _ *actor.ActorSystem, v *sumValue) {
		_, err := v.Submit(t.Context(), -1).Result()
		_, isRefused := errors.AsType[*raftactor.CommandError](err)
		if !isRefused || !errors.Is(err, errNegative) {
			t.Errorf("got %v, want a CommandError with %v", err, errNegative)
		}
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		_, err = v.Submit(canceled, 1).Result()
		if !errors.Is(err, raft.ErrNotApplied) || !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want ErrNotApplied and Canceled", err)
		}
		if total := add(t, v, 0); total != 0 {
			t.Errorf("the total is %d, want 0", total)
		}
	})
}

func TestACommandWithoutAnEncodingIsNotSubmitted(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v, err := raftactor.Open(newSystem(t), "echo", raftactor.Options{}, mirror[float64])
		must(t, err)
		defer v.Close(context.Background())
		_, err = v.Submit(t.Context(), math.NaN()).Result()
		if !errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("got %v, want ErrNotApplied", err)
		}
	})
}

func TestASubscriberGetsTheCommandsThatAreSubmittedAfterItsCall(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, system *actor.ActorSystem, v *sumValue) {
		p := newProbe(system)
		p.do(func(ctx actor.Context) { v.Subscribe(ctx) })
		submitOnes(t.Context(), v, 3)
		p.expectTotals(t, 1, 2, 3)
	})
}

func TestSubmittedCommandsAreAppliedOnceAcrossALossOfTheLeader(t *testing.T) {
	for name, lose := range map[string]func(*simtest.Process){
		"killed": (*simtest.Process).Kill, "silent": (*simtest.Process).Silence,
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(3)
				follower, client := openSum(t, processes...)[1], connectSum(t, w, processes...)
				add(t, client, 0)
				processes[0].SetLink(simtest.Link{Delay: 5 * time.Millisecond})
				var all []*sumProposal
				for step := range 60 { // commands are at each stage of their way at the loss
					if step == 40 {
						lose(processes[0])
					}
					all = append(all, submitOnes(patient(t), follower, 2)...)
					all = append(all, submitOnes(patient(t), client, 2)...)
					time.Sleep(time.Millisecond)
				}
				expectCounting(t, slices.Sorted(slices.Values(totalsOf(t, all))))
				if total := add(t, follower, 0); total != len(all) {
					t.Errorf("the total is %d, want %d", total, len(all))
				}
			})
		})
	}
}

// forStuckMemberAndClient runs a test with a leader whose follower is silent, and with its client.
func forStuckMemberAndClient(t *testing.T, test func(*testing.T, *sumValue)) {
	for i, name := range []string{"member", "client"} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(2)
				v := []*sumValue{openSum(t, processes...)[0], connectSum(t, w, processes[0])}[i]
				add(t, v, 0)
				processes[1].Silence()
				test(t, v)
			})
		})
	}
}

func TestAProposalEndsWithItsContext(t *testing.T) {
	forStuckMemberAndClient(t, func(t *testing.T, v *sumValue) {
		ctx, cancel := context.WithCancel(t.Context())
		p, other := v.Submit(ctx, 1), v.Submit(t.Context(), 1)
		time.Sleep(50 * time.Millisecond)
		cancel()
		start := time.Now()
		if _, err := p.Result(); !errors.Is(err, raft.ErrUnknown) || !errors.Is(err, ctx.Err()) {
			t.Errorf("got %v, want ErrUnknown and Canceled", err)
		}
		if took := time.Since(start); took > 10*time.Millisecond {
			t.Errorf("the outcome has taken %v", took)
		}
		if hasOutcome(other) {
			t.Error("a command with another context has ended")
		}
	})
}

func TestSubmitWaitsForRoomAndCloseEndsAllProposals(t *testing.T) {
	sampletest.SkipIfQuick(t)
	forStuckMemberAndClient(t, func(t *testing.T, v *sumValue) {
		start := time.Now()
		all := submitOnes(context.Background(), v, inFlightMax)
		short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		_, err := v.Submit(short, 1).Result()
		took := time.Since(start)
		if !errors.Is(err, raft.ErrNotApplied) || took != 50*time.Millisecond {
			t.Errorf("got %v after %v, want ErrNotApplied at the deadline", err, took)
		}
		waiting := make(chan *sumProposal)
		go func() { waiting <- v.Submit(context.Background(), 1) }()
		synctest.Wait()
		if slices.ContainsFunc(all, hasOutcome) {
			t.Fatal("a command has its outcome without a majority")
		}
		wantGivenUp(t, v.Close(patient(t)))
		for _, p := range all {
			if _, err := p.Result(); !errors.Is(err, raft.ErrUnknown) {
				t.Fatalf("got %v for a command in the log, want ErrUnknown", err)
			}
		}
		for _, p := range []*sumProposal{<-waiting, v.Submit(t.Context(), 1)} {
			_, err := p.Result()
			if !errors.Is(err, raft.ErrNotApplied) || !errors.Is(err, raft.ErrClosed) {
				t.Errorf("got %v, want ErrNotApplied and ErrClosed", err)
			}
		}
	})
}

func TestAProposalHasTheFailureOfItsMember(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{},
			func(*int, int) (int, error) { panic("poison") }))
		v.Submit(patient(t), 1)
		<-v.Done()
		synctest.Wait() // while the member is stopping, an outcome may be unknown
		_, err := v.Submit(patient(t), 1).Result()
		if !errors.Is(err, raft.ErrNotApplied) || !errors.Is(err, v.Err()) {
			t.Errorf("got %v, want ErrNotApplied and %v", err, v.Err())
		}
	})
}
