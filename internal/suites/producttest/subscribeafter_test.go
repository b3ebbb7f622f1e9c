package producttest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// processesWithHistory returns a founder for each size of a history.
func processesWithHistory(w *simtest.World, sizes ...int) []*simtest.Process {
	all := w.Processes(len(sizes))
	for k, p := range all {
		p.Options.HistoryBytes = sizes[k]
	}
	return all
}

// forHistories runs a test at a member and at a client, for each size of the member's history.
func forHistories(t *testing.T, sizes []int, test func(*testing.T, *simtest.World, *sumValue)) {
	for _, size := range sizes {
		for _, place := range []string{"member", "client"} {
			t.Run(fmt.Sprintf("%s/history=%d", place, size), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					p := processesWithHistory(w, size)
					// The small segments of the simulation would shorten the log.
					p[0].Options.Dir, p[0].Options.InMemory = "", true
					v := openSum(t, p...)[0]
					if place == "client" {
						v = connectSum(t, w, p...)
					}
					test(t, w, v)
				})
			})
		}
	}
}

func subscribeAfter(w *simtest.World, v *sumValue, index uint64) *probe {
	p := newProbe(w.System())
	p.do(func(ctx actor.Context) { v.SubscribeAfter(ctx, index) })
	return p
}

// expectGap wants the next message to be the end with ErrCompacted, and returns its error.
func (p *probe) expectGap(t *testing.T, text string) error {
	t.Helper()
	err := nextOf[*raftactor.SubscriptionEnded](t, p.got).Err
	if !errors.Is(err, raft.ErrCompacted) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want ErrCompacted with %q", err, text)
	}
	return err
}

// spawnCrasher starts a subscriber that hangs and then panics, once at each multiple of a total.
func spawnCrasher(system *actor.ActorSystem, v *sumValue, every int) *probe {
	p, last, crashedAt := &probe{system: system, got: make(chan any, 1<<14)}, v.WriteIndex(), 0
	p.pid = system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.SubscribeAfter(ctx, last)
		case *sumApplied:
			if m.Result%every == 0 && m.Result > crashedAt {
				crashedAt = m.Result
				time.Sleep(time.Second)
				panic("the database is away")
			}
			last = m.Index
			p.got <- m
		case *raftactor.SubscriptionEnded:
			p.got <- m
		}
	}))
	return p
}

func TestSubscribersThatRestartMissNothing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	forHistories(t, []int{0, 1 << 20}, func(t *testing.T, w *simtest.World, v *sumValue) {
		const count = 4000 // more than the margin of a ring
		add(t, v, 0)
		system := w.System()
		crashers := []*probe{spawnCrasher(system, v, 700), spawnCrasher(system, v, 1900)}
		time.Sleep(time.Second)
		for range count {
			v.Submit(t.Context(), 1)
		}
		for _, p := range crashers {
			for total := range count {
				p.expectTotals(t, total+1)
			}
		}
	})
}

func TestAnotherActorCanResumeForAMinute(t *testing.T) {
	forHistories(t, []int{0}, func(t *testing.T, w *simtest.World, v *sumValue) {
		p := newProbe(w.System())
		p.do(func(ctx actor.Context) { v.Subscribe(ctx) })
		add(t, v, 1)
		last := nextOf[*sumApplied](t, p.got).Index
		p.system.Root.Stop(p.pid)
		time.Sleep(50 * time.Second)
		addAll(t, v, 1, 1)
		p = subscribeAfter(w, v, last)
		p.expectTotals(t, 2, 3)
		p.system.Root.Stop(p.pid)
		time.Sleep(70 * time.Second)
		_ = subscribeAfter(w, v, last).expectGap(t, "Options.HistoryBytes")
	})
}

func TestAnActorCanResumeAtTheLastCommandAndProposeAtOnce(t *testing.T) {
	forHistories(t, []int{0, 1 << 20}, func(t *testing.T, w *simtest.World, v *sumValue) {
		add(t, v, 1)
		p := newProbe(w.System())
		p.do(func(ctx actor.Context) {
			v.SubscribeAfter(ctx, v.WriteIndex())
			v.Ask(ctx, 1, nil)
		})
		p.expectTotals(t, 2)
	})
}

func TestAGapNamesTheOldestIndex(t *testing.T) {
	forHistories(t, []int{1 << 10}, func(t *testing.T, w *simtest.World, v *sumValue) {
		addAll(t, v, slices.Repeat([]int{1}, 30)...)
		err := subscribeAfter(w, v, 0).expectGap(t, "Options.HistoryBytes")
		gap, ok := errors.AsType[*raft.CompactedError](err)
		if !ok {
			t.Fatalf("got %v, want a CompactedError", err)
		}
		subscribeAfter(w, v, uint64(gap.FirstAvailable-1)).expectTotals(t, 22, 23)
	})
}

func TestAnIndexBeyondTheLogIsAGap(t *testing.T) {
	forHistories(t, []int{0, 1 << 20}, func(t *testing.T, w *simtest.World, v *sumValue) {
		_ = subscribeAfter(w, v, 1000).expectGap(t, "beyond the group's last index")
		_ = subscribeAfter(w, v, 1<<64-1).expectGap(t, "beyond the group's last index")
	})
}

func TestAHistoryHasRefusedCommands(t *testing.T) {
	forHistories(t, []int{1 << 20}, func(t *testing.T, w *simtest.World, v *sumValue) {
		_, _ = v.Propose(patient(t), -1)
		p := subscribeAfter(w, v, 0)
		p.expectTotals(t, 0, 0)
		if m := nextOf[*sumApplied](t, p.got); m.Command != -1 || !errors.Is(m.Err, errNegative) {
			t.Errorf("got %+v, want the refused command", m)
		}
	})
}

// The snapshot ends with an entry that is no command, which is no gap.
func TestAHistoryIsFilledAgainAfterARestart(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Dir: t.TempDir(), HistoryBytes: 1 << 20}
		open := func() *sumValue { return closing(t)(raftactor.Open(newSystem(t), "sum", o, addUp)) }
		v := open()
		add(t, v, 1)
		last := v.WriteIndex()
		must(t, v.Close(patient(t)))
		v = open()
		must(t, v.Read(patient(t), func(*int) {}))
		must(t, v.Snapshot(patient(t)))
		addAll(t, v, 1, 1)
		must(t, v.Close(patient(t)))
		v = open()
		subscribeAfter(simtest.Of(t), v, last).expectTotals(t, 2, 3)
		_ = subscribeAfter(simtest.Of(t), v, last-1).expectGap(t, "Options.HistoryBytes")
	})
}

func TestAMemberGetsTheCommandsOfItsSnapshotFromAnotherHistory(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := processesWithHistory(w, 1<<20, 1<<20, 1<<20)
		for _, p := range processes {
			p.Options.Limits.RetainEntries = -1
		}
		members := openSum(t, processes...)
		p := subscribeAfter(w, members[2], members[0].WriteIndex())
		processes[2].Silence()
		time.Sleep(5 * time.Second)
		addAll(t, members[0], 1, 1)
		must(t, members[0].Snapshot(patient(t)))
		must(t, members[1].Snapshot(patient(t)))
		time.Sleep(5 * time.Second)
		processes[2].Heal()
		p.expectTotals(t, 1, 2)
		time.Sleep(5 * time.Second)
		add(t, members[2], 1)
		p.expectTotals(t, 3)
	})
}

func TestAClientContinuesAtAMemberWithAHistory(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := processesWithHistory(w, 1<<20, 0, 1<<20, 0, 0)
		members := openSum(t, processes...)
		p := subscribeAfter(w, connectSum(t, w, processes...), members[0].WriteIndex())
		add(t, members[1], 1)
		p.expectTotals(t, 1)
		processes[0].Kill()
		addAll(t, members[1], 1, 1)
		p.expectTotals(t, 2, 3)
		processes[2].Kill()
		add(t, members[1], 1)
		_ = p.expectGap(t, "Options.HistoryBytes")
	})
}

func TestANegativeHistoryIsRefused(t *testing.T) {
	t.Setenv("RAFTACTOR_HISTORY_BYTES", "-1KiB")
	o, err := raftactor.OptionsFromEnv()
	must(t, err)
	_, err = raftactor.Open(newSystem(t), "sum", o, addUp)
	expectText(t, err, "HistoryBytes is -1024")
}
