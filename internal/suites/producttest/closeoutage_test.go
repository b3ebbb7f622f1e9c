package producttest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// When all processes stop, the last one has no majority, and closes one group after the other.
func TestTheGroupsOfAProcessWaitOnlyOnceForAMajority(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var values [3][6]*listValue
		for k, p := range w.Processes(len(values)) {
			for n := range values[k] {
				v, err := raftactor.Open(p.System, fmt.Sprint("list", n), p.Options, appendNumber)
				must(t, err)
				values[k][n] = v
			}
		}
		for _, v := range values[2] {
			propose(t, v, numbered{})
		}
		for n, last := range values[2] {
			must(t, values[0][n].Close(t.Context()))
			must(t, values[1][n].Close(t.Context()))
			last.Submit(t.Context(), numbered{})
		}
		start := time.Now()
		for _, v := range values[2] {
			wantGivenUp(t, v.Close(t.Context()))
		}
		if took := time.Since(start); took >= 10*time.Second {
			t.Errorf("closing has taken %v, want less than two waits of 5 s", took)
		}
	})
}

func TestCloseFinishesCommandsAfterAnOutage(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, nil)
		g.processes[1].Silence()
		time.Sleep(10 * time.Second)
		g.processes[1].Heal()
		must(t, g.values[1].Read(patient(t), func(*[]int) {}))
		g.values[1].Submit(t.Context(), numbered{})
		must(t, g.values[1].Close(patient(t)))
		g.expectFirst(1)
	})
}

// The time before the call counts only during an outage.
func TestCloseWaitsForACommandThatHasBeenSlowBeforeTheCall(t *testing.T) {
	simulate(t, func(t *testing.T) {
		slowly := func(total *int, n int) (int, error) {
			time.Sleep(8 * time.Second)
			return addUp(total, n)
		}
		v := closing(t)(raftactor.Open(newSystem(t), "sum", raftactor.Options{}, slowly))
		proposal := v.Submit(patient(t), 1)
		time.Sleep(6 * time.Second)
		must(t, v.Close(patient(t)))
		if total, err := proposal.Result(); total != 1 || err != nil {
			t.Errorf("got %d and %v, want 1", total, err)
		}
	})
}

func TestTheValuesOfASystemShareOneWaitWithinADeadline(t *testing.T) {
	for name, isClient := range map[string]bool{"members": false, "clients": true} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes, outside := w.Processes(2), w.Process()
				healthy := closing(t)(raftactor.Open(outside.System, "own", raftactor.Options{}, addUp))
				var values []*sumValue
				for n := range 12 {
					group := fmt.Sprint("sum", n)
					v := closing(t)(raftactor.Open(processes[0].System, group, processes[0].Options, addUp))
					closing(t)(raftactor.Open(processes[1].System, group, processes[1].Options, addUp))
					if isClient {
						v = closing(t)(raftactor.Connect(outside.System, group, processes[0].Address,
							raftactor.Options{Insecure: true}, addUp))
					}
					add(t, v, 1)
					values = append(values, v)
				}
				processes[1].Silence()
				for _, v := range values {
					v.Submit(t.Context(), 1)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				start := time.Now()
				for _, v := range values[1:] { // the last one would also close the connections
					wantGivenUp(t, v.Close(ctx))
				}
				if took := time.Since(start); took > 1200*time.Millisecond {
					t.Errorf("closing has taken %v, want one wait of 1 s", took)
				}
				last := healthy.Submit(t.Context(), 1)
				must(t, healthy.Shutdown(ctx))
				_, err := last.Result()
				must(t, err)
			})
		})
	}
}

func TestAWaitInVainDoesNotShortenThatForOtherProcesses(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		system := w.System()
		connect := func(p *simtest.Process) *sumValue {
			closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
			v := closing(t)(raftactor.Connect(system, "sum", p.Address,
				raftactor.Options{Insecure: true}, addUp))
			add(t, v, 1)
			p.Silence()
			return v
		}
		lost, returning := w.Processes(1)[0], w.Processes(1)[0]
		first, second := connect(lost), connect(returning)
		first.Submit(t.Context(), 1)
		wantGivenUp(t, first.Close(timeout(t, time.Second)))
		last := second.Submit(t.Context(), 1)
		time.AfterFunc(1500*time.Millisecond, returning.Heal)
		must(t, second.Close(patient(t)))
		_, err := last.Result()
		must(t, err)
	})
}

func TestShutdownReportsCommandsThatHaveFailedWithoutACallback(t *testing.T) {
	for _, pause := range []time.Duration{time.Second, time.Minute} { // the timeout is 5 s
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			g := newListGroup(t, w, nil)
			v, p := g.values[3], g.processes[3]
			p.Silence()
			newProbe(p.System).do(func(ctx actor.Context) { v.Ask(ctx, numbered{}, nil) })
			time.Sleep(pause)
			if err := v.Shutdown(patient(t)); !strings.Contains(fmt.Sprint(err), "deadline") {
				t.Errorf("got %v after %v, want the command's timeout", err, pause)
			}
		})
	}
}

func TestTheEndOfALeadershipIsNoErrorOfShutdown(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, nil)
		l := g.leadership()
		must(t, g.values[0].TransferLeadership(patient(t), 2))
		<-l.Context().Done()
		newProbe(g.processes[0].System).do(func(ctx actor.Context) {
			ctx.Stop(ctx.Self())
			l.Ask(ctx, numbered{}, nil)
			l.Ask(ctx, numbered{}, func(string, error) {})
		})
		time.Sleep(time.Minute)
		must(t, g.values[0].Shutdown(patient(t)))
	})
}

func TestShutdownCountsAnUnfinishedCommandOnce(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, nil)
		for _, k := range []int{3, 2} { // a client and a member
			v, p := g.values[k], g.processes[k]
			p.Silence()
			newProbe(p.System).do(func(ctx actor.Context) { v.Ask(ctx, numbered{}, nil) })
			err := v.Shutdown(timeout(t, 2*time.Second))
			expectText(t, err, "1 commands are unfinished")
			if strings.Contains(err.Error(), "without a callback") {
				t.Errorf("got %q, want no failed command beside the unfinished one", err)
			}
		}
	})
}
