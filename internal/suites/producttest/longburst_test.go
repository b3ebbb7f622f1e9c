package producttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// longBurst exceeds the default InFlightMax by more commands than finish within a timeout, if each
// takes 10 ms.
const longBurst = 5000

// askOnes sends commands that add one, without callbacks.
func askOnes(p *simtest.Process, v *sumValue, count int) {
	sent := make(chan struct{})
	newProbe(p.System).do(func(ctx actor.Context) {
		for range count {
			v.Ask(ctx, 1, nil)
		}
		close(sent)
	})
	<-sent
}

// wantGivenUp checks the error of a Close or Leave that has left commands unfinished.
func wantGivenUp(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, raft.ErrUnknown) {
		t.Errorf("got %v, want %v", err, raft.ErrUnknown)
	}
}

func TestABurstWithoutCallbacksOutlastsItsTimeoutBeyondInFlightMax(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		// The first slow commands of count take the time each.
		count, slow int
		each, delay time.Duration
		// pause is the time of one slow command, which begins after the timeout.
		pause time.Duration
	}{
		"held back":     {count: longBurst, slow: longBurst, each: 10 * time.Millisecond},
		"slow commands": {count: longBurst, slow: 10, each: 1500 * time.Millisecond},
		"at a distance": {count: 50_000, delay: 400 * time.Millisecond, pause: 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(1)[0]
				openSumIn(t, p, func(total *int, n int) (int, error) {
					if *total < c.slow {
						time.Sleep(time.Duration(n) * c.each)
					}
					if *total == c.count*3/4 {
						time.Sleep(c.pause)
					}
					return addUp(total, n)
				})
				sender := w.Process()
				v := closing(t)(raftactor.Connect(sender.System, "sum", p.Address,
					raftactor.Options{Insecure: true}, addUp))
				add(t, v, 0)
				sender.SetLink(simtest.Link{Delay: c.delay})
				askOnes(sender, v, c.count)
				time.Sleep(time.Duration(c.slow)*c.each + 30*time.Second)
				if got := add(t, v, 0); got != c.count {
					t.Errorf("got %d applied commands, want %d", got, c.count)
				}
				must(t, v.Shutdown(patient(t)))
			})
		})
	}
}

func TestACallbackKeepsItsTimeoutBehindALongBurst(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)
		v := openSlowSums(t, 10*time.Millisecond, p...)[0]
		askOnes(p[0], v, longBurst)
		outcome, began := make(chan error, 1), time.Now()
		newProbe(p[0].System).do(func(ctx actor.Context) {
			v.Ask(ctx, 1, func(_ int, err error) { outcome <- err })
			v.Ask(ctx, 1, nil)
		})
		err := <-outcome
		if took := time.Since(began); took > 5100*time.Millisecond ||
			!errors.Is(err, raft.ErrNotApplied) || !errors.Is(err, raft.ErrOverloaded) {
			t.Errorf("got %v after %v, want %v after 5 s", err, took, raft.ErrOverloaded)
		}
		time.Sleep(time.Minute)
		if got := add(t, v, 0); got != longBurst+1 {
			t.Errorf("got %d applied commands, want %d", got, longBurst+1)
		}
	})
}

func TestCloseReportsTheCommandsThatItGivesUp(t *testing.T) {
	for name, c := range map[string]struct {
		// idle is the time from the command to Close, and allowed the time of Close, or zero.
		idle, allowed time.Duration
		want          error
	}{
		"at the deadline":          {allowed: 2 * time.Second, want: raft.ErrUnknown},
		"at the command's timeout": {idle: 3 * time.Second, want: raft.ErrUnknown},
		"an earlier failure":       {idle: 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				v := openSum(t, p...)[0]
				p[0].Silence()
				askOnes(p[0], v, 1)
				time.Sleep(c.idle)
				ctx := context.Background()
				if c.allowed > 0 {
					limited, cancel := context.WithTimeout(ctx, c.allowed)
					defer cancel()
					ctx = limited
				}
				if err := v.Close(ctx); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
				must(t, v.Close(patient(t)))
			})
		})
	}
}

func TestCloseReportsNoCommandThatItHasRejected(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)
		v := openSlowSums(t, 100*time.Millisecond, p...)[0]
		askOnes(p[0], v, 10)
		time.AfterFunc(500*time.Millisecond, func() { askOnes(p[0], v, 1) })
		must(t, v.Close(patient(t)))
	})
}

func TestLeaveReportsTheCommandsThatItGivesUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		v := openSlowSums(t, 2*time.Millisecond, p...)[2]
		askOnes(p[2], v, 40_000)
		ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
		defer cancel()
		wantGivenUp(t, v.Leave(ctx))
		must(t, v.Leave(patient(t)))
	})
}
