package producttest

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// FailNow of a test ends its goroutine by runtime.Goexit, also in a function that a member calls.

func TestAnApplyFunctionThatEndsItsGoroutineFailsItsMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, func(int) {
			time.Sleep(time.Second)
			runtime.Goexit()
		})
		all.infect()
		if err := all.members[0].Err(); !strings.Contains(fmt.Sprint(err), "runtime.Goexit") {
			t.Errorf("got %v, want the cause", err)
		}
		if err := all.members[0].Err(); !strings.Contains(fmt.Sprint(err), "RAFTACTOR_SKIP=sum:") {
			t.Errorf("got %v, want the way out", err)
		}
		must(t, all.members[0].Close(patient(t)))
		must(t, all.members[1].Delete(patient(t)))
		all.expectDeleted(1, 2)
	})
}

// An exiting machine ends the goroutine of one of its methods.
type exiting struct{ method string }

func (m exiting) exitIn(method string) {
	if m.method == method {
		runtime.Goexit()
	}
}

func (exiting) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (exiting) Query([]byte) ([]byte, error)       { return nil, nil }
func (exiting) Restore(io.Reader) error            { return nil }
func (exiting) Release()                           {}
func (m exiting) Snapshot() (raft.View, error)     { m.exitIn("Snapshot"); return m, nil }
func (m exiting) WriteTo(io.Writer) (int64, error) { m.exitIn("WriteTo"); return 0, nil }
func (m exiting) CheckCommand(_ []byte, version uint32) (uint32, error) {
	m.exitIn("CheckCommand")
	return version, nil
}

// spawnExiting spawns a group of one, and returns a client, and the member's failure at its end.
func spawnExiting(
	t *testing.T, system *actor.ActorSystem, method string,
) (*raft.Client, <-chan error) {
	var failure error
	stopped := make(chan error, 1)
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: 1, Members: []raft.Member{{ID: 1}},
		Store: raft.NewMemoryStore(), Transport: raft.NewMemoryTransport(),
		OnFailure: func(err error) { failure = err }, OnStopped: func() { stopped <- failure },
	}, func() raft.Machine { return exiting{method} })
	must(t, err)
	client := raft.NewClient(system, pid)
	t.Cleanup(func() {
		client.Close()
		system.Root.Stop(pid)
		time.Sleep(time.Second)
	})
	return client, stopped
}

func TestAMachineThatEndsItsGoroutineStopsItsMember(t *testing.T) {
	for _, method := range []string{"Snapshot", "WriteTo", "CheckCommand"} {
		t.Run(method, func(t *testing.T) {
			withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
				client, stopped := spawnExiting(t, system, method)
				_, _ = client.Propose(timeout(t, time.Second), nil)
				_, _ = client.TakeSnapshot(timeout(t, time.Second), client.Members()[0])
				if err := <-stopped; !strings.Contains(fmt.Sprint(err), "runtime.Goexit") {
					t.Errorf("got %v, want the cause", err)
				}
			})
		})
	}
}

func TestACallbackThatEndsItsGoroutineLeavesNoRequestOpen(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		client, _ := spawnExiting(t, system, "")
		var open sync.WaitGroup
		for range 10 {
			open.Add(1)
			if err := client.ProposeAsync(t.Context(), nil, func(raft.Result, error) {
				open.Done()
				runtime.Goexit()
			}); err != nil {
				open.Done()
			}
		}
		open.Wait()
	})
}

// A fickle state has an alarm, whose method ends its goroutine at the first command.
type fickle struct{ Commands int }

func (f *fickle) Alarm() (time.Time, int, bool) {
	if f.Commands == 1 {
		runtime.Goexit()
	}
	return time.Time{}, 0, f.Commands == 2
}

func TestAlarmsOutliveAMethodThatEndsItsGoroutine(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		v, err := raftactor.Open(system, "g", raftactor.Options{},
			func(f *fickle, _ int) (int, error) { f.Commands++; return f.Commands, nil })
		must(t, err)
		defer v.Close(t.Context())
		for _, want := range []int{1, 2, 4} {
			if got, err := v.Propose(patient(t), 0); got != want {
				t.Errorf("got %d, %v, want %d", got, err, want)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestAQueryThatEndsItsGoroutineFails(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{}, addUp))
		failure := make(chan error)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				exitingQuery.Ask(ctx, v, 0, func(_ int, err error) { failure <- err })
			}
		}))
		defer system.Root.Stop(pid)
		if err := <-failure; !strings.Contains(fmt.Sprint(err), "runtime.Goexit") {
			t.Errorf("got %v, want the cause", err)
		}
	})
}

func TestAClientsQueryThatEndsItsGoroutineFailsNoMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		v, client := openSum(t, p)[0], connectSum(t, w, p)
		_, err := exitingQuery.Get(timeout(t, 5*time.Second), client, 0)
		if !strings.Contains(fmt.Sprint(err), "runtime.Goexit") {
			t.Errorf("got %v, want the cause", err)
		}
		must(t, v.Err())
		add(t, client, 1)
	})
}

var exitingQuery = raftactor.NewQuery("exiting", func(*int, int) (int, error) {
	runtime.Goexit()
	return 0, nil
})
