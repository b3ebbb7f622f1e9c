package producttest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// subscribe returns the messages of a subscription when the call has returned.
func subscribe(p *simtest.Process, v *sumValue) <-chan any {
	got, subscribed := make(chan any, 100), make(chan struct{})
	p.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.Subscribe(ctx)
			close(subscribed)
		case *raftactor.Applied[int, int], *raftactor.SubscriptionEnded:
			got <- m
		}
	}))
	<-subscribed
	return got
}

// The member is cut off at first, so its leader has old and new commands for it.
func TestASubscriberOfARestartedMemberGetsExactlyTheNewCommands(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct{ isEmpty, oldSnapshot, newSnapshot, isForgotten bool }{
		"with its log":                   {},
		"with an empty volume":           {isEmpty: true},
		"after a snapshot":               {isEmpty: true, oldSnapshot: true},
		"within a snapshot":              {newSnapshot: true},
		"within a snapshot, after a gap": {isEmpty: true, newSnapshot: true, isForgotten: true},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				p[0].Options.Limits.RetainEntries, p[1].Options.Limits.RetainEntries = -1, -1
				members := openSum(t, p...)
				add(t, members[0], 1)
				must(t, members[2].Close(patient(t)))
				add(t, members[0], 1)
				for k := 0; c.isForgotten && k < 2; k++ {
					members[k] = withoutHistory(t, p[k], members[k])
				}
				if c.oldSnapshot {
					must(t, members[0].Snapshot(patient(t)))
				}
				time.Sleep(10 * time.Millisecond)
				if c.isEmpty {
					p[2].Options.Dir = t.TempDir()
				}
				p[2].Restart()
				p[2].Silence()
				v, err := raftactor.Open(p[2].System, "sum", p[2].Options, addUp)
				must(t, err)
				defer v.Close(context.Background())
				time.Sleep(10 * time.Millisecond)
				add(t, members[0], 1)
				time.Sleep(10 * time.Millisecond)

				got := subscribe(p[2], v)
				add(t, members[0], 10)
				add(t, members[0], 10)
				for k := 0; c.newSnapshot && k < 2; k++ {
					must(t, members[k].Snapshot(patient(t)))
				}
				time.Sleep(5 * time.Second)
				p[2].Heal()
				add(t, v, 10)
				expectTotals(t, got, 13, 23, 33)
			})
		})
	}
}

// withoutHistory restarts a member after a snapshot, and deletes its history meanwhile.
func withoutHistory(t *testing.T, p *simtest.Process, v *sumValue) *sumValue {
	add(t, v, 0)
	must(t, v.Snapshot(patient(t)))
	must(t, v.Close(patient(t)))
	must(t, os.RemoveAll(filepath.Join(p.Options.Dir, "history")))
	p.Restart()
	return openSumIn(t, p, addUp)
}

// overflowBeforeTheStart returns the messages of a subscription at a member that is cut off, while
// the results of count commands exceed the 64 MiB that a history keeps in memory.
func overflowBeforeTheStart(t *testing.T, p []*simtest.Process) (got <-chan any, count int) {
	large := errors.New(strings.Repeat("x", 1<<20))
	open := func(p *simtest.Process) *sumValue {
		return openSumIn(t, p, func(*int, int) (int, error) { return 0, large })
	}
	first, _, last := open(p[0]), open(p[1]), open(p[2])
	_, _ = last.Propose(patient(t), -1)
	must(t, last.Close(patient(t)))
	p[2].Restart()
	p[2].Silence()
	got, count = subscribe(p[2], open(p[2])), 72
	time.Sleep(time.Second)
	for n := range count {
		_, _ = first.Propose(patient(t), n)
	}
	p[2].Heal()
	return got, count
}

func TestASubscriptionGetsNewCommandsThatOverflowTheMemoryBeforeItsStart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		got, count := overflowBeforeTheStart(t, w.Processes(3))
		for want := range count {
			if m := nextOf[*sumApplied](t, got); m.Command != want {
				t.Fatalf("got the command %d, want %d", m.Command, want)
			}
		}
	})
}

func TestWithoutFilesASubscriptionEndsIfTheNewCommandsOverflowBeforeItsStart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		for _, p := range processes {
			p.Options.HistoryBytes = -1
		}
		got, _ := overflowBeforeTheStart(t, processes)
		if end, ok := (<-got).(*raftactor.SubscriptionEnded); !ok ||
			!errors.Is(end.Err, raft.ErrCompacted) {
			t.Errorf("got the end %v, want one with ErrCompacted", end)
		}
	})
}

// Each world begins at the same time, so the second one has set all clocks back by half an hour.
func TestASubscriberGetsNoCommandFromItsAbsenceAfterTheClocksWereSetBack(t *testing.T) {
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	processes := func(w *simtest.World) []*simtest.Process {
		all := w.Processes(3)
		for i, p := range all {
			p.Options.Dir = dirs[i]
		}
		return all
	}
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		time.Sleep(30 * time.Minute)
		members := openSum(t, processes(w)...)
		must(t, members[2].Close(patient(t)))
		add(t, members[0], 1)
	})
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := processes(w)
		members := openSum(t, p[:2]...)
		add(t, members[0], 1)
		time.Sleep(10 * time.Millisecond)
		p[2].Silence()
		v, err := raftactor.Open(p[2].System, "sum", p[2].Options, addUp)
		must(t, err)
		defer v.Close(context.Background())
		got := subscribe(p[2], v)
		add(t, members[0], 10)
		time.Sleep(time.Second)
		p[2].Heal()
		expectTotals(t, got, 12)
	})
}

func expectTotals(t *testing.T, got <-chan any, totals ...int) {
	t.Helper()
	for _, want := range totals {
		m := <-got
		if applied, ok := m.(*raftactor.Applied[int, int]); !ok || applied.Result != want {
			t.Fatalf("got %+v, want the total %d", m, want)
		}
	}
}
