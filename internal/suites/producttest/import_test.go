package producttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// oldIndex is the last revision of the system that the data comes from.
const oldIndex = 1 << 40

// importSum gives all processes an import of the sum 1000, and returns the number of its calls.
func importSum(processes ...*simtest.Process) *atomic.Int32 {
	calls := new(atomic.Int32)
	for _, p := range processes {
		p.Options.Import = raftactor.NewImport(func(sum *int) (raft.Index, error) {
			calls.Add(1)
			*sum = 1000
			return oldIndex, nil
		})
	}
	return calls
}

// reopenSums opens the processes at the same time, because the first one may wait for the others.
func reopenSums(t *testing.T, processes ...*simtest.Process) []*sumValue {
	t.Helper()
	values := make([]*sumValue, len(processes))
	opened := make(chan error)
	for k, p := range processes {
		p.Restart()
		go func() {
			var err error
			time.Sleep(time.Duration(k) * 3 * time.Second)
			values[k], err = raftactor.Open(p.System, "sum", p.Options, addUp)
			opened <- err
		}()
	}
	var err error
	for range processes {
		err = errors.Join(err, <-opened)
	}
	for _, v := range values {
		if v != nil {
			t.Cleanup(func() { v.Close(context.Background()) })
		}
	}
	must(t, err)
	return values
}

// expectSums waits until all members are healthy voters, and compares their states.
func expectSums(t *testing.T, want int, values ...*sumValue) {
	t.Helper()
	for k, v := range values {
		waittest.Until(t, fmt.Sprint("value ", k, " is healthy"), func() bool {
			return v.Health(t.Context()) == nil && len(statusOf(t, v).Problems) == 0
		})
		got := 0
		if err := v.Read(patient(t), func(sum *int) { got = *sum }); err != nil || got != want {
			t.Errorf("value %d has %d, %v, want %d", k, got, err, want)
		}
	}
}

func expectCalls(t *testing.T, calls *atomic.Int32, want int32) {
	t.Helper()
	if got := calls.Load(); got != want {
		t.Errorf("the data was loaded %d times, want %d", got, want)
	}
}

// The data has the version of its importer, at which older founders would fail.
func TestACanaryImportsNothingUntilAQuorumHasItsVersion(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		calls := importSum(p...)
		older := reopenSums(t, p[1:]...)
		p[0].Options.Version = 1
		canary, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
		if err == nil {
			defer canary.Close(context.Background())
		}
		if !strings.Contains(fmt.Sprint(err), "upgrade") {
			t.Fatalf("got %v, want the advice to upgrade", err)
		}
		must(t, errors.Join(older[0].Err(), older[1].Err()))
		expectCalls(t, calls, 0)

		closeSums(t, older...)
		p[1].Options.Version, p[2].Options.Version = 1, 1
		expectSums(t, 1000, reopenSums(t, p...)...)
	})
}

func TestAllMembersGetAnImportThatRunsOnce(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		calls := importSum(p...)
		values := reopenSums(t, p...)
		add(t, values[2], 2)
		expectSums(t, 1002, values...)
		if s := statusOf(t, values[1]); s.LastIndex <= oldIndex || len(s.Members) != 3 {
			t.Errorf("got the index %d and the members %v", s.LastIndex, s.Members)
		}

		joiner := w.Process()
		joiner.Options.Join, joiner.Options.Import = p[0].Address, p[0].Options.Import
		values = append(values, reopenSum(t, joiner))
		expectSums(t, 1002, values...)

		closeSums(t, values...)
		values = reopenSums(t, p[2], p[1], joiner, p[0])
		add(t, values[0], 1)
		expectSums(t, 1003, values...)
		expectCalls(t, calls, 1)

		closeSums(t, values...)
		for _, process := range p {
			process.Options.Import = nil
		}
		expectSums(t, 1003, reopenSums(t, p...)...)
	})
}

func TestAFounderThatHasLostItsDiskDoesNotImportAgain(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		calls := importSum(p...)
		values := reopenSums(t, p...)
		add(t, values[0], 2)
		expectSums(t, 1002, values...)
		closeSums(t, values...)
		must(t, os.RemoveAll(p[0].Options.Dir))

		p[0].Restart()
		_, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
		expectText(t, err, "2="+p[1].Address)
		expectSums(t, 1002, reopenSums(t, p...)...)
		expectCalls(t, calls, 1)
	})
}

func TestFoundersWithoutDisksDoNotImportBesideOtherMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := append(w.Processes(2), w.Process(), w.Process(), w.Process())
		for k, process := range p { // one template for all
			o := &process.Options
			o.ID, o.Founders, o.Join = uint64(k+1), p[0].Options.Founders, p[0].Address
		}
		calls := importSum(p...)
		values := reopenSums(t, p...)
		add(t, values[0], 2)
		expectSums(t, 1002, values...)
		closeSums(t, values[:2]...)
		must(t, errors.Join(os.RemoveAll(p[0].Options.Dir), os.RemoveAll(p[1].Options.Dir)))
		add(t, values[2], 5)
		time.Sleep(10 * time.Second) // an idle leader may pause its heartbeats
		values[1] = reopenSum(t, p[1])
		values[0] = reopenSum(t, p[0])
		expectSums(t, 1007, values...)
		expectCalls(t, calls, 1)
	})
}

func TestAFounderThatHasMissedADeletionOnlyDelaysAnImport(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		values := reopenSums(t, p...)
		add(t, values[0], 2)
		expectSums(t, 2, values...)
		closeSums(t, values[2])
		must(t, values[0].Delete(patient(t)))
		closeSums(t, values[:2]...)

		// The first founder finds the deleted group at the third one, and waits for its consent.
		calls := importSum(p[:2]...)
		stale, second := reopenSum(t, p[2]), reopenSum(t, p[1])
		p[0].Restart()
		_, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
		expectText(t, err, "3="+p[2].Address)
		expectCalls(t, calls, 0)

		closeSums(t, stale)
		p[2].Options.Import = p[0].Options.Import
		expectSums(t, 1000, append(reopenSums(t, p[2], p[0]), second)...)
		expectCalls(t, calls, 1)
	})
}

func TestARepairedFounderPreventsAnImport(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for repaired := range 2 {
		t.Run(fmt.Sprint("founder ", repaired+1), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				calls := importSum(p[:1+2*repaired]...) // the others would found an empty group
				markRepaired(t, p[repaired].Options.Dir)
				values := append([]*sumValue{nil}, reopenSums(t, p[1:]...)...)
				first, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
				if repaired == 0 {
					values[0] = closing(t)(first, err)
				} else {
					expectText(t, err, "2="+p[1].Address+" runs, but is not ready")
				}
				if _, err := values[2].Propose(patient(t), 2); err == nil {
					t.Error("a group was founded")
				}
				expectProblemWith(t, values[repaired], raft.Problem_FOUNDING, "recover --into")
				expectCalls(t, calls, 0)
			})
		})
	}
}

// A command on the importing founder's disk alone would be lost with that disk, without a trace.
func TestAnImportedGroupTakesNoCommandBeforeAMajorityVotes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		importSum(p...)
		others := reopenSums(t, p[1], p[2])
		p[0].Options.Import = raftactor.NewImport(func(sum *int) (raft.Index, error) {
			p[1].Kill()
			p[2].Kill()
			*sum = 1000
			return oldIndex, nil
		})
		for range 2 { // also after a restart
			first := reopenSum(t, p[0])
			if _, err := first.Propose(patient(t), 2); !errors.Is(err, raft.ErrNotApplied) {
				t.Errorf("got %v, want ErrNotApplied", err)
			}
			if err := first.Health(t.Context()); !errors.Is(err, raft.ErrNotReady) {
				t.Errorf("got %v, want ErrNotReady", err)
			}
			must(t, first.Snapshot(patient(t)))
			closeSums(t, first)
		}
		for _, v := range others {
			_ = v.Close(patient(t)) // its process was killed
		}
		first, second := reopenSum(t, p[0]), reopenSum(t, p[1])
		add(t, first, 2)
		time.Sleep(time.Minute)
		if status, err := first.LeaderStatus(patient(t)); err != nil || len(status.Problems) == 0 {
			t.Errorf("got %v, %v, want a problem for the missing founder", status, err)
		}

		// Any two founders are a majority.
		closeSums(t, first)
		third := reopenSum(t, p[2])
		add(t, third, 0)
		first = reopenSum(t, p[0])
		expectSums(t, 1002, first, second, third)

		// An operator may shrink the group later.
		must(t, first.TransferLeadership(patient(t), 1))
		must(t, errors.Join(first.Remove(patient(t), 3), first.Remove(patient(t), 2)))
		add(t, first, 1)
		closeSums(t, first)
		if got := add(t, reopenSum(t, p[0]), 1); got != 1004 {
			t.Errorf("got %d, want 1004", got)
		}
	})
}

func TestAnImportWithoutAnIndexRunsOnce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, calls := w.Founder(), new(atomic.Int32)
		p.Options.Import = raftactor.NewImport(func(sum *int) (raft.Index, error) {
			*sum = 1000 * int(calls.Add(1))
			p.Disk.SetSyncTime(time.Second) // so that the member stops before its first entry
			return 0, nil
		})
		v := reopenSum(t, p)
		p.Kill()
		_ = v.Close(patient(t)) // its process was killed
		p.Disk.Heal()
		expectSums(t, 1000, reopenSum(t, p))
	})
}

func TestAnImportThatFailsIsRepeated(t *testing.T) {
	faults := map[string]func(*simtest.Process) error{
		"error":     func(*simtest.Process) error { return errors.New("the old system is down") },
		"crash":     func(p *simtest.Process) error { p.Kill(); return nil },
		"full disk": func(p *simtest.Process) error { p.Disk.Fill(0); return nil },
	}
	for syncs := range 6 { // a crash at each sync of the import
		faults[fmt.Sprint("crash in sync ", syncs)] = func(p *simtest.Process) error {
			p.Disk.SetSyncTime(time.Second)
			time.AfterFunc(time.Duration(syncs)*time.Second+time.Second/2, p.Kill)
			return nil
		}
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				importSum(p...)
				others := reopenSums(t, p[1], p[2])
				o := p[0].Options
				o.Import = raftactor.NewImport(func(sum *int) (raft.Index, error) {
					*sum = 1000
					return oldIndex, fault(p[0])
				})
				if v, err := raftactor.Open(p[0].System, "sum", o, addUp); err == nil {
					time.Sleep(10 * time.Second)
					_ = v.Close(patient(t)) // its process was killed
				}
				time.Sleep(10 * time.Second)
				p[0].Disk.Heal()
				first := reopenSum(t, p[0])
				add(t, first, 2)
				expectSums(t, 1002, append(others, first)...)
			})
		})
	}
}

func TestAnImportIsNeverLeftOutSilently(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		importSum(p[1]) // the first founder lacks the option
		values := reopenSums(t, p...)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		if _, err := values[0].Propose(ctx, 2); err == nil {
			t.Fatal("the group was founded without the data")
		}
		advice := "founder 1 (" + p[0].Address + ") imports"
		expectProblemWith(t, values[1], raft.Problem_FOUNDING, advice)

		closeSums(t, values[0])
		importSum(p[0], p[2])
		p[0].Restart()
		_, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
		expectText(t, err, "3="+p[2].Address+" runs, but probably without Options.Import")

		closeSums(t, values[2])
		values[2] = reopenSum(t, p[2])
		values[0] = reopenSum(t, p[0])
		add(t, values[2], 2)
		expectSums(t, 1002, values...)

		alone := w.Founder()
		v := reopenSum(t, alone)
		add(t, v, 2)
		closeSums(t, v)
		importSum(alone)
		_, err = raftactor.Open(alone.System, "sum", alone.Options, addUp)
		expectText(t, err, "bootstrapped without the Import")
	})
}

func TestALocalGroupImports(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Process()
		calls := importSum(p)
		o := raftactor.Options{Dir: p.Options.Dir, Import: p.Options.Import}
		for _, want := range []int{1002, 1004} {
			values, err := raftactor.OpenLocal(p.System, "sum", 3, o, addUp)
			must(t, err)
			add(t, values[2], 2)
			expectSums(t, want, values...)
			if id := statusOf(t, values[0]).Id; id != 1 {
				t.Errorf("the first member has the ID %d", id)
			}
			closeSums(t, values...)
		}
		expectCalls(t, calls, 1)

		values, err := raftactor.OpenLocal(p.System, "sum", 3, o, addUp)
		must(t, err)
		must(t, values[0].Remove(patient(t), 3))
		closeSums(t, values...)
		values, err = raftactor.OpenLocal(p.System, "sum", 3, o, addUp)
		must(t, err)
		time.Sleep(30 * time.Second)
		if members := statusOf(t, values[0]).Members; len(members) != 2 {
			t.Errorf("got the members %v after a removal and a restart, want 2", members)
		}
		closeSums(t, values...)

		v, err := raftactor.Open(p.System, "sum", raftactor.Options{Import: o.Import}, addUp)
		must(t, err)
		expectSums(t, 1000, v)
		closeSums(t, v)
	})
}

func TestMistakesWithImports(t *testing.T) {
	load := func(index raft.Index) *raftactor.Import {
		return raftactor.NewImport(func(*int) (raft.Index, error) { return index, nil })
	}
	loadText := func(*string) (raft.Index, error) { return 0, nil }
	for want, o := range map[string]raftactor.Options{
		"has no function": {Import: new(raftactor.Import)},
		"a single founder with Join": {
			Import: load(0), Founders: "1=db1:7001", ID: 1, Join: "db1:7001", Insecure: true,
		},
		"want at most":         {Import: load(1 << 63)},
		"a Store of the type":  {Import: load(0), Store: raft.NewMemoryStore()},
		"*string, want a *int": {Import: raftactor.NewImport(loadText)},
	} {
		t.Run(want, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				_, err := raftactor.Open(newSystem(t), "sum", o, addUp)
				expectText(t, err, want)
			})
		})
	}
}

func expectText(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got the error %v, want one with %q", err, want)
	}
}
