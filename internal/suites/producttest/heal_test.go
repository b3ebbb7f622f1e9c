package producttest

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/persist"
)

// damageFile changes the newest file that matches a pattern in a directory.
func damageFile(t *testing.T, dir, pattern string, change func(data []byte) []byte) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	must(t, err)
	newest := files[len(files)-1]
	data, err := os.ReadFile(newest)
	must(t, err)
	must(t, os.WriteFile(newest, change(data), 0o600))
}

// flipAt flips a bit at the first occurrence of a text.
func flipAt(text string) func([]byte) []byte {
	return func(data []byte) []byte {
		data[bytes.Index(data, []byte(text))] ^= 1
		return data
	}
}

// contentsOf returns the files below a directory, by name.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	contents := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		contents[path] = string(data)
		return err
	}))
	return contents
}

// healingSums returns three members with the sum 7007, of which 7000 are in a snapshot.
func healingSums(t *testing.T, w *simtest.World) ([]*simtest.Process, []*sumValue) {
	processes := w.Processes(3)
	for _, p := range processes {
		p.Options.Heal = true
	}
	values := openSum(t, processes...)
	add(t, values[0], 7000)
	expectSums(t, 7000, values...)
	for _, v := range values {
		must(t, v.Snapshot(patient(t)))
	}
	add(t, values[0], 7)
	expectSums(t, 7007, values...)
	return processes, values
}

func awaitVote(t *testing.T, v *sumValue) {
	t.Helper()
	waittest.Until(t, "the member votes", func() bool {
		return isVoter(statusOf(t, v)) && !errors.Is(v.Health(t.Context()), raft.ErrNotReady)
	})
}

func TestADamagedMemberHealsItself(t *testing.T) {
	sampletest.SkipIfQuick(t)
	foreign := func(b []byte) []byte { return bytes.Repeat([]byte("x"), len(b)) }
	for name, c := range map[string]struct {
		pattern string
		change  func([]byte) []byte
	}{
		"a bit in the log":    {"*.wal", flipAt("7000")},
		"a foreign log":       {"*.wal", foreign},
		"a bit in a snapshot": {"snapshots/*.snap", flipAt("7000")},
		"a cut snapshot":      {"snapshots/*.snap", func(b []byte) []byte { return b[:40] }},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p, values := healingSums(t, w)
				closeSums(t, values[0])
				damageFile(t, p[0].Options.Dir, c.pattern, c.change)
				healed := reopenSum(t, p[0])
				awaitVote(t, healed)
				kept := filepath.Join(p[0].Options.Dir, "old-1")
				expectProblemWith(t, healed, raft.Problem_REPAIRED, kept)

				must(t, os.RemoveAll(kept))
				expectSums(t, 7007, healed)
				closeSums(t, values[1])
				if got := add(t, healed, 1); got != 7008 {
					t.Errorf("got the sum %d, want 7008", got)
				}
			})
		})
	}
}

func TestAHealedProcessNamesWhatKeepsItFromFoundingAGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, values := healingSums(t, w)
		closeSums(t, values[0])
		dir, advice := p[0].Options.Dir, `the file "repaired" in Dir`
		damageFile(t, dir, "*.wal", flipAt("raftwal")) // the header, which hides all names
		healed := reopenSum(t, p[0])
		awaitVote(t, healed)
		expectProblemWith(t, healed, raft.Problem_REPAIRED, advice)

		must(t, os.RemoveAll(filepath.Join(dir, "old-1")))
		p[0].Options.Founders = "1=" + p[0].Address
		waiting := openSumsAt(t, "new", p[0])[0]
		expectProblemWith(t, waiting, raft.Problem_AWAITING_VOTE, advice)
		closeSums(t, waiting)
		must(t, os.Remove(filepath.Join(dir, persist.RepairedFile)))
		add(t, openSumsAt(t, "new", p[0])[0], 1)
	})
}

func TestHealingWaitsForMembersThatStartLater(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, values := healingSums(t, w)
		closeSums(t, values...)
		damageFile(t, p[0].Options.Dir, "*.wal", flipAt("7000"))
		values = reopenSums(t, p...)
		awaitVote(t, values[0])
		if got := add(t, values[0], 1); got != 7008 {
			t.Errorf("got the sum %d, want 7008", got)
		}
	})
}

func TestAJoinerHealsItself(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		founders, values := healingSums(t, w)
		p := w.Process()
		p.Options.Join, p.Options.Heal = founders[0].Address, true
		joiner := reopenSum(t, p)
		awaitVote(t, joiner)
		add(t, joiner, 654321)
		id := statusOf(t, joiner).Id
		closeSums(t, joiner)
		damageFile(t, p.Options.Dir, "*.wal", flipAt("654321"))
		joiner = reopenSum(t, p)
		awaitVote(t, joiner)
		if s := statusOf(t, values[0]); len(s.Members) != 4 || statusOf(t, joiner).Id != id {
			t.Errorf("got the members %v, want four with %d", s.Members, id)
		}
	})
}

func TestHealingTouchesNothingWithoutAMajority(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, prepare := range map[string]func(*testing.T, []*simtest.Process, []*sumValue) string{
		"a voter is down": func(t *testing.T, _ []*simtest.Process, values []*sumValue) string {
			closeSums(t, values[1])
			return `"sum"`
		},
		"a voter is empty": func(t *testing.T, p []*simtest.Process, values []*sumValue) string {
			closeSums(t, values[1], values[2])
			p[1].Options.Dir = t.TempDir()
			reopenSum(t, p[1])
			return `"sum"`
		},
		"the log names no group": func(t *testing.T, p []*simtest.Process, values []*sumValue) string {
			closeSums(t, values[1], values[2])
			must(t, os.RemoveAll(filepath.Join(p[2].Options.Dir, "snapshots")))
			damageFile(t, p[2].Options.Dir, "*.wal", flipAt("raftwal"))
			return `"sum"`
		},
		"another group is alone": func(t *testing.T, p []*simtest.Process, _ []*sumValue) string {
			o := p[2].Options
			o.ID, o.Founders = 1, "1="+p[2].Address
			lone := closing(t)(raftactor.Open(p[2].System, "lone", o, addUp))
			add(t, lone, 1)
			closeSums(t, lone)
			return `"lone"`
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p, values := healingSums(t, w)
				group := prepare(t, p, values)
				closeSums(t, values[2])
				dir := p[2].Options.Dir
				damageFile(t, dir, "*.wal", flipAt("7000"))
				before := contentsOf(t, dir)
				p[2].Restart()
				_, err := raftactor.Open(p[2].System, "sum", p[2].Options, addUp)
				expectText(t, err, group+" has no working quorum")
				if !errors.Is(err, persist.ErrDamaged) {
					t.Errorf("got %v, want %v", err, persist.ErrDamaged)
				}
				if !maps.Equal(contentsOf(t, dir), before) {
					t.Error("the files have changed")
				}
			})
		})
	}
}

func TestASmallGroupGetsNoAdviceToStartOtherMembers(t *testing.T) {
	for name, voters := range map[string]int{"one voter": 1, "two voters": 2} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(voters)
				values := openSum(t, p...)
				add(t, values[0], 7000)
				closeSums(t, values[0])
				damageFile(t, p[0].Options.Dir, "*.wal", flipAt("7000"))
				p[0].Restart()
				p[0].Options.Heal = true
				_, err := raftactor.Open(p[0].System, "sum", p[0].Options, addUp)
				expectText(t, err, "fewer than three voters cannot heal")
			})
		})
	}
}

func TestHealingTrustsNoNamesake(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, values := healingSums(t, w)
		closeSums(t, values...)
		damageFile(t, p[2].Options.Dir, "snapshots/*.snap", func(b []byte) []byte { return b[:40] })
		p[0].Options.Dir, p[0].Options.Founders = t.TempDir(), "1="+p[0].Address
		add(t, reopenSum(t, p[0]), 1)
		p[2].Restart()
		_, err := raftactor.Open(p[2].System, "sum", p[2].Options, addUp)
		expectText(t, err, "serves another group of this name")
	})
}

func TestAnUnhealedSnapshotFailsOnlyItsOwnGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, values := healingSums(t, w)
		others := openSumsAt(t, "other", p...)
		add(t, others[0], 5)
		closeSums(t, values[1], others[1], values[2], others[2])
		damageFile(t, p[2].Options.Dir, "snapshots/*.snap", flipAt("7000"))
		p[2].Restart()
		logs := logTo(p[2])
		if got := add(t, openSumsAt(t, "other", p[2])[0], 1); got != 6 {
			t.Errorf("got the sum %d, want 6", got)
		}
		expectRecord(t, logs, `the store stays damaged.*sum.*no working quorum`)
	})
}

func TestAnIntactStoreStartsAloneWithHeal(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, values := healingSums(t, w)
		closeSums(t, values...)
		start := time.Now()
		v := reopenSum(t, p[0])
		if waited := time.Since(start); waited > time.Second || !isVoter(statusOf(t, v)) {
			t.Errorf("got the status %v after %v, want a voter at once", statusOf(t, v), waited)
		}
	})
}

func TestHealComesFromTheEnvironmentAndNeedsADir(t *testing.T) {
	t.Setenv("RAFTACTOR_HEAL", "true")
	o, err := raftactor.OptionsFromEnv()
	must(t, err)
	o.Store = raft.NewMemoryStore()
	_, err = raftactor.Open(newSystem(t), "sum", o, addUp)
	expectText(t, err, "an open Store cannot heal")
}
