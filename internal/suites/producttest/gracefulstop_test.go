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
	"example.com/raftactor/internal/harness/simtest"
)

// openSlowSums is openSum with an apply function that takes some time for each number above zero.
func openSlowSums(t *testing.T, each time.Duration, processes ...*simtest.Process) []*sumValue {
	t.Helper()
	var values []*sumValue
	for _, p := range processes {
		v := closing(t)(raftactor.Open(p.System, "sum", p.Options, taking(each)))
		values = append(values, v)
	}
	add(t, values[0], 0)
	must(t, values[0].TransferLeadership(patient(t), 1))
	add(t, values[0], 0)
	return values
}

func taking(each time.Duration) func(*int, int) (int, error) {
	return func(total *int, n int) (int, error) {
		time.Sleep(time.Duration(min(n, 1)) * each)
		return addUp(total, n)
	}
}

// sendPlainOnes sends so many plain commands to a member, a pause apart. The probe gets the
// replies.
func sendPlainOnes(system *actor.ActorSystem, to *sumValue, count int, pause time.Duration) *probe {
	p := newProbe(system)
	go func() {
		for range count {
			request, _ := raftactor.Messages[int, int]{}.Propose(1)
			system.Root.RequestWithCustomSender(to.PID(), request, p.pid)
			time.Sleep(pause)
		}
	}()
	return p
}

// A plain command has no session, so its sender cannot repeat it after an unknown outcome.
func TestAGracefulStopOfTheLeaderFailsNoPlainCommand(t *testing.T) {
	for name, stop := range map[string]func(context.Context, *simtest.Process, *sumValue) error{
		"Close": func(ctx context.Context, _ *simtest.Process, v *sumValue) error {
			return v.Close(ctx)
		},
		"Leave": func(ctx context.Context, _ *simtest.Process, v *sumValue) error {
			return v.Leave(ctx)
		},
		"Drain": func(ctx context.Context, p *simtest.Process, v *sumValue) error {
			return errors.Join(raftactor.Drain(ctx, p.System), v.Close(ctx))
		},
	} {
		for _, distance := range []time.Duration{0, 5 * time.Millisecond, 40 * time.Millisecond} {
			t.Run(fmt.Sprint(name, "/", distance), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					const count = 200
					warnings, processes := countWarnings(w, ""), w.Processes(3)
					values := openSlowSums(t, 1500*time.Microsecond, processes...)
					processes[2].SetLink(simtest.Link{Delay: distance})
					senders := []*probe{
						sendPlainOnes(processes[1].System, values[1], count, 4*time.Millisecond),
						sendPlainOnes(processes[2].System, values[2], count, 4*time.Millisecond),
					}
					time.Sleep(201 * time.Millisecond)
					must(t, stop(patient(t), processes[0], values[0]))
					for _, p := range senders {
						for range count {
							nextOf[*raft.Proposed](t, p.got)
						}
					}
					if got := add(t, values[1], 0); got != 2*count || warnings.Load() > 0 {
						t.Errorf("got the total %d and %d warnings, want %d and none", got,
							warnings.Load(), 2*count)
					}
				})
			})
		}
	}
}

func TestAClosingMemberAnswersThePlainCommandsOfItsOwnProcess(t *testing.T) {
	for name, k := range map[string]int{"the leader": 0, "a follower": 1} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(3)
				v := openSlowSums(t, 10*time.Millisecond, processes...)[k]
				accepted := sendPlainOnes(processes[k].System, v, 20, 0)
				time.Sleep(time.Millisecond)
				closed := make(chan error)
				go func() { closed <- v.Close(context.Background()) }()
				time.Sleep(time.Millisecond)
				late := nextOf[*raft.Rejected](t, sendPlainOnes(processes[k].System, v, 1, 0).got)
				if late.Code != raft.Code_STOPPED || late.Outcome != raft.Outcome_NOT_APPLIED {
					t.Errorf("got %v for a late command, want STOPPED and NOT_APPLIED", late)
				}
				must(t, <-closed)
				for range 20 {
					nextOf[*raft.Proposed](t, accepted.got)
				}
			})
		})
	}
}

func TestTheWaitForTheCommandsOfOthersIsShort(t *testing.T) {
	for name, c := range map[string]struct {
		stopped        int
		timeout, limit time.Duration
	}{
		"a long backlog":   {timeout: time.Minute, limit: simtest.ElectionTimeout},
		"a short deadline": {timeout: 200 * time.Millisecond, limit: 100 * time.Millisecond},
		"no quorum":        {stopped: 2, timeout: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				const each = 10 * time.Millisecond
				processes := w.Processes(3)
				values := openSlowSums(t, each, processes...)
				closeSums(t, values[3-c.stopped:]...)
				sendPlainOnes(processes[0].System, values[0], 90, 0)
				time.Sleep(each)
				start := time.Now()
				must(t, values[0].Close(timeout(t, c.timeout)))
				if took := time.Since(start); took < c.limit || took > c.limit+2*each {
					t.Errorf("closing has taken %v, want %v", took, c.limit)
				}
			})
		})
	}
}

// A wait that its caller has cut short does not show that a group has lost its quorum.
func TestAShortCloseLeavesTheNextOneItsTime(t *testing.T) {
	for _, short := range []time.Duration{400 * time.Millisecond, 2 * time.Second} {
		withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
			slow := taking(700 * time.Millisecond)
			first := closing(t)(raftactor.Open(system, "first", raftactor.Options{}, slow))
			second := closing(t)(raftactor.Open(system, "second", raftactor.Options{}, slow))
			addAll(t, first, 0)
			addAll(t, second, 0)
			var last *raftactor.Proposal[int]
			for range 5 {
				first.Submit(t.Context(), 1)
				last = second.Submit(t.Context(), 1)
			}
			_ = first.Close(timeout(t, short)) // it may end in the middle of a command
			must(t, second.Shutdown(patient(t)))
			_, err := last.Result()
			must(t, err)
		})
	}
}
