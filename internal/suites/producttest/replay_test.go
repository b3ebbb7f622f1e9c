package producttest

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

type sumFunc = func(*int, int) (int, error)

// addLess changes the effect of addUp, and addAndDouble only its results.
func addLess(total *int, n int) (int, error) { return addUp(total, max(n-1, 0)) }

func addAndDouble(total *int, n int) (int, error) {
	result, err := addUp(total, n)
	return 2 * result, err
}

// A replayer is a process that restarts with different programs.
type replayer struct {
	*simtest.Process
	t *testing.T
	v *sumValue
}

// withReplayers starts a group with addUp.
func withReplayers(t *testing.T, count int, test func(*testing.T, []*replayer)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var all []*replayer
		for _, p := range w.Processes(count) {
			r := &replayer{Process: p, t: t}
			r.start(addUp)
			t.Cleanup(r.stop)
			all = append(all, r)
		}
		test(t, all)
	})
}

func (r *replayer) start(apply sumFunc) {
	r.t.Helper()
	r.Restart()
	var err error
	r.v, err = raftactor.Open(r.System, "sum", r.Options, apply)
	must(r.t, err)
}

func (r *replayer) stop() { _ = r.v.Close(context.Background()) }

func (r *replayer) restart(apply sumFunc) {
	r.t.Helper()
	r.stop()
	r.start(apply)
}

func (r *replayer) addHundreds(count int) {
	r.t.Helper()
	for range count {
		add(r.t, r.v, 100)
	}
}

// expect checks the total, and whether the member reports its replay when the comparisons are over.
func (r *replayer) expect(total int, differs bool) {
	r.t.Helper()
	var got int
	must(r.t, r.v.Read(patient(r.t), func(n *int) { got = *n }))
	time.Sleep(10 * time.Second)
	s := statusOf(r.t, r.v)
	if got != total || slices.ContainsFunc(s.Problems, isOfReplay) != differs {
		r.t.Fatalf("member %d: got %d and %v, want %d and a different replay: %t", s.Id, got,
			s.Problems, total, differs)
	}
}

func isOfReplay(p *raft.Problem) bool {
	return p.Kind == raft.Problem_DIVERGED && strings.Contains(p.Detail, "run the former program")
}

func TestAReplayIsComparedFromAnySnapshot(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for before := range 3 {
		withReplayers(t, 1, func(t *testing.T, all []*replayer) {
			r, after := all[0], 1+2*before
			if r.addHundreds(before); before > 0 {
				must(t, r.v.Snapshot(patient(t)))
			}
			r.addHundreds(after)
			for range 2 { // the second record continues a replay
				r.restart(addUp)
				r.addHundreds(1)
				after++
				r.expect(100*(before+after), false)
			}
			r.restart(addLess)
			r.expect(100*before+99*after, true)
		})
	}
}

func TestTheFormerProgramBringsTheStateBack(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(10)
		r.Options.Limits.SnapshotEntries, r.Options.Limits.RetainEntries = 4, 1
		for round := 1; round <= 2; round++ {
			r.restart(addLess)
			r.addHundreds(10)
			must(t, r.v.Backup(patient(t), io.Discard))
			r.expect(990+990*round, true)
			expectError(t, r.v.Health(patient(t)), "without a higher Version")
		}
		r.Kill()
		r.restart(addLess)
		r.expect(2970, true)
		r.restart(addUp)
		r.expect(3000, false)
		if s := statusOf(t, r.v); s.SnapshotIndex == 0 {
			t.Error("got no snapshot after a replay with the same results")
		}
	})
}

func TestABackupOfADifferentReplayHasItsState(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(10)
		r.restart(addLess)
		r.Options.Dir = restore(t, r.v, 1)
		r.restart(addUp)
		r.expect(990, false)
	})
}

func TestTheStoreGetsNoSnapshotOfADifferentReplay(t *testing.T) {
	sampletest.SkipIfQuick(t)
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(10)
		r.restart(addLess)
		r.expect(990, true)
		r.Options.Limits.SnapshotBytes = 1 << 20
		other, err := raftactor.Open(r.System, "other", r.Options, func(*int, string) (int, error) {
			return 0, nil
		})
		must(t, err)
		for range 100 { // the store wants to release the segments with the replayed commands
			add(t, r.v, 0)
			_, err := other.Propose(patient(t), strings.Repeat("x", 500<<10))
			must(t, err)
		}
		must(t, other.Close(patient(t)))
		r.restart(addUp)
		r.expect(1000, false)
	})
}

func TestAnOperatorsSnapshotAcceptsADifferentReplay(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(10)
		r.restart(addLess)
		r.expect(990, true)
		must(t, r.v.Snapshot(patient(t)))
		must(t, r.v.Health(patient(t)))
		r.addHundreds(1)
		r.restart(addLess)
		r.expect(1089, false)
	})
}

func TestReplaysThatAreNotCompared(t *testing.T) {
	for name, change := range map[string]func(*replayer){
		"a higher version": func(r *replayer) { r.Options.Version = 1 },
		"a crash after a snapshot": func(r *replayer) {
			r.restart(addUp)
			r.expect(1000, false)
			must(r.t, r.v.Snapshot(patient(r.t)))
			add(r.t, r.v, 0)
			r.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withReplayers(t, 1, func(t *testing.T, all []*replayer) {
				all[0].addHundreds(10)
				change(all[0])
				all[0].restart(addAndDouble)
				all[0].expect(1000, false)
			})
		})
	}
}

func TestTheResultsOfACodecAreComparedOnlyIfItIsDeterministic(t *testing.T) {
	for _, isDeterministic := range []bool{false, true} {
		withReplayers(t, 1, func(t *testing.T, all []*replayer) {
			r := all[0]
			r.Options.Dir, r.Options.Codec = t.TempDir(), gobCodec{}
			r.Options.DeterministicCodec = isDeterministic
			r.restart(addUp)
			r.addHundreds(10)
			r.restart(addAndDouble)
			r.expect(1000, isDeterministic)
		})
	}
}

func TestTheReplayOfAnOwnStateMachineIsCompared(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := &tallyProgram{Process: w.Founder()}
		for _, c := range []struct {
			start   int
			differs bool
		}{{0, false}, {0, false}, {5, true}, {0, false}} {
			p.Restart()
			m, err := raftactor.OpenMachine(p.System, "sum", p.Options, func() raft.Machine {
				return &tally{Total: c.start, disk: &p.disk}
			})
			must(t, err)
			_, err = m.Client().Propose(patient(t), []byte("1"))
			must(t, err)
			time.Sleep(time.Second)
			if err := m.Health(patient(t)); (err != nil) != c.differs {
				t.Errorf("from %d: got %v, want a problem: %t", c.start, err, c.differs)
			}
			must(t, m.Close(patient(t)))
		}
	})
}

func TestAPeerConfirmsTheRollbackOfACanary(t *testing.T) {
	// With another version, the peers count as a different executable.
	for _, peerVersion := range []uint32{0, 1} {
		withReplayers(t, 3, func(t *testing.T, all []*replayer) {
			canary := all[0]
			for _, r := range all[1:] {
				r.Options.Version = peerVersion
				r.restart(addUp)
			}
			canary.addHundreds(1)
			canary.expect(100, false)
			must(t, canary.v.Snapshot(patient(t)))
			canary.restart(addLess)
			canary.addHundreds(1)
			_ = canary.v.Read(patient(t), func(*int) {}) // fails if the canary is outvoted
			canary.restart(addUp)
			time.Sleep(10 * time.Second)
			canary.expect(200, false)
			must(t, canary.v.Health(patient(t)))
		})
	}
}

func TestARollingChangeOfResultsAloneEndsWithoutAProblem(t *testing.T) {
	withReplayers(t, 3, func(t *testing.T, all []*replayer) {
		all[0].addHundreds(10)
		for _, r := range all {
			r.restart(addAndDouble)
			r.expect(1000, false)
		}
	})
}

func TestOnlyAWitnessConfirmsADifferentReplay(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(*replayer)
		differs bool
	}{
		"stopped": {func(*replayer) {}, true},
		"crashed": {(*replayer).Kill, false},
		"emptied": {func(r *replayer) { r.Options.Dir = r.t.TempDir() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			withReplayers(t, 3, func(t *testing.T, all []*replayer) {
				all[0].addHundreds(10)
				all[2].expect(1000, false)
				c.end(all[2])
				for _, r := range all {
					r.stop()
				}
				for _, r := range all {
					r.start(addLess)
				}
				all[2].expect(990, c.differs)
				all[0].expect(990, true)
				all[1].expect(990, true)

				must(t, all[0].v.Snapshot(patient(t)))
				for _, r := range all {
					r.expect(990, false)
				}
			})
		})
	}
}

func TestManyGroupsRecordTheirStops(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		for round, apply := range []sumFunc{addUp, addLess} {
			p.Restart()
			var values []*sumValue
			for k := range 50 {
				v, err := raftactor.Open(p.System, fmt.Sprint("sum", k), p.Options, apply)
				must(t, err)
				values = append(values, v)
			}
			for _, v := range values {
				add(t, v, 100)
			}
			for _, v := range values {
				if s := statusOf(t, v); slices.ContainsFunc(s.Problems, isOfReplay) != (round == 1) {
					t.Errorf("run %d of %s: got %v", round, v.Name(), s.Problems)
				}
				must(t, v.Close(patient(t)))
			}
		}
	})
}

func TestARestartMakesNoWitnessOfAnUncheckedReplay(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, takesSnapshot := range []bool{false, true} {
		withReplayers(t, 3, func(t *testing.T, all []*replayer) {
			all[0].addHundreds(1)
			all[2].expect(100, false)
			all[2].Kill()
			all[2].stop()
			all[0].addHundreds(9)
			all[1].expect(1000, false)
			all[0].stop()
			all[1].stop()
			for _, r := range all {
				r.start(addLess)
			}
			all[2].expect(990, false)
			if takesSnapshot {
				must(t, all[2].v.Snapshot(patient(t)))
			}
			for range 2 {
				all[2].restart(addLess)
				all[2].expect(990, false)
				all[0].expect(990, true)
				all[1].expect(990, true)
			}
		})
	}
}

func TestAPeerIsAWitnessThroughRestartsWithEqualReplays(t *testing.T) {
	sampletest.SkipIfQuick(t)
	withReplayers(t, 3, func(t *testing.T, all []*replayer) {
		all[0].addHundreds(1)
		time.Sleep(time.Second)
		all[0].addHundreds(9)
		for _, changed := range []sumFunc{addUp, addUp, addAndDouble} {
			time.Sleep(time.Second)
			for _, r := range all {
				r.stop()
			}
			all[0].start(changed)
			all[1].start(addUp)
			all[2].start(addUp)
			all[0].expect(1000, false)
		}
	})
}
