package producttest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// reopenSum starts a process again, and opens a group without waiting for it.
func reopenSum(t *testing.T, p *simtest.Process) *sumValue {
	t.Helper()
	p.Restart()
	return closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
}

func closeSums(t *testing.T, values ...*sumValue) {
	t.Helper()
	for _, v := range values {
		must(t, v.Close(patient(t)))
	}
}

// expectProblemWith requires a problem of a kind whose detail has a text.
func expectProblemWith(t *testing.T, v *sumValue, kind raft.Problem_Kind, text string) {
	t.Helper()
	problems := statusOf(t, v).Problems
	for _, p := range problems {
		if p.Kind == kind && strings.Contains(p.Detail, text) {
			return
		}
	}
	t.Errorf("got the problems %v, want %v with %q", problems, kind, text)
}

// A founder with a new directory needs the votes of all others, and must not get theirs.
func TestARepairedMemberHelpsToFoundOnlyOtherGroups(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		values := openSum(t, processes...)
		add(t, values[0], 7)
		must(t, values[0].Snapshot(patient(t)))
		closeSums(t, values...)
		dir := processes[0].Options.Dir
		snapshots, err := filepath.Glob(filepath.Join(dir, "snapshots", "*.snap"))
		must(t, err)
		must(t, os.Truncate(snapshots[0], 40))
		_, err = persist.Repair(dir, func(*persist.RepairPlan) bool { return true })
		must(t, err)
		var others []*sumValue
		for k, p := range processes {
			if k > 0 {
				must(t, os.RemoveAll(p.Options.Dir))
			}
			values[k] = reopenSum(t, p)
			others = append(others, closing(t)(raftactor.Open(p.System, "new", p.Options, addUp)))
		}
		add(t, others[1], 1)
		if total, err := values[1].Propose(timeout(t, 20*time.Second), 1); err == nil {
			t.Fatalf("a new group has the total %d, and the repaired directory has 7", total)
		}
		expectProblemWith(t, values[0], raft.Problem_FOUNDING, "old-1")

		closeSums(t, values[0], others[0])
		must(t, os.Remove(filepath.Join(dir, persist.RepairedFile)))
		add(t, reopenSum(t, processes[0]), 1)
	})
}

// damage changes the first occurrence of a text in the newest segment, and repairs the store.
func damage(t *testing.T, dir, text string) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	must(t, err)
	newest := segments[len(segments)-1]
	data, err := os.ReadFile(newest)
	must(t, err)
	data[bytes.Index(data, []byte(text))]++
	must(t, os.WriteFile(newest, data, 0o600))
	aside, err := persist.Repair(dir, func(*persist.RepairPlan) bool { return true })
	if must(t, err); aside == "" {
		t.Fatal("the store is not damaged")
	}
}

func TestARepairHoldsUpTheGroupsThatItsDamageHides(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, text := range map[string]string{"the header": "", "before a deletion": "987"} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(3)
				others := make([]*sumValue, len(processes))
				openOthers := func() {
					for k, p := range processes {
						others[k] = closing(t)(raftactor.Open(p.System, "other", p.Options, addUp))
					}
					add(t, others[0], 0)
				}
				openOthers()
				if text == "" { // only the next segment will name the group
					closeSums(t, others...)
					openOthers()
				} else { // the same segment has a deleted group of this name
					deleted := openSum(t, processes...)[0]
					add(t, deleted, 987654321)
					must(t, deleted.Delete(patient(t)))
					time.Sleep(time.Second)
				}
				values := openSum(t, processes...)
				add(t, values[0], 7)
				closeSums(t, append(values, others...)...)
				damage(t, processes[0].Options.Dir, text)
				for k, p := range processes {
					if k > 0 {
						must(t, os.RemoveAll(p.Options.Dir))
					}
					values[k] = reopenSum(t, p)
				}
				if total, err := values[1].Propose(timeout(t, 20*time.Second), 1); err == nil {
					t.Errorf("a new group has the total %d, and the former files have 7", total)
				}
			})
		})
	}
}

func TestARepairKeepsNoNewGroupFromItsFounding(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		values := openSum(t, processes...)
		add(t, values[0], 987654321)
		add(t, values[0], 1)
		must(t, values[0].Snapshot(patient(t)))
		closeSums(t, values[0])
		damage(t, processes[0].Options.Dir, "987")
		values[0] = reopenSum(t, processes[0])
		add(t, values[0], 1)
		found := func(name string) {
			var all []*sumValue
			for _, p := range processes {
				all = append(all, closing(t)(raftactor.Open(p.System, name, p.Options, addUp)))
			}
			if total := add(t, all[0], 1); total != 1 {
				t.Errorf("got the total %d in the new group %q, want 1", total, name)
			}
		}
		found("new")
		must(t, values[1].Delete(patient(t)))
		time.Sleep(time.Second)
		found("sum")
	})
}

// The log of a recovered group begins with the members of its predecessor, which was deleted.
func TestAMemberThatCatchesUpIgnoresTheTombstonesOfAPredecessor(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		processes[2].Options.Limits.RetainEntries = -1
		values := openSum(t, processes...)
		add(t, values[2], 7)
		must(t, values[2].Snapshot(patient(t)))
		closeSums(t, values[2])
		must(t, values[0].Delete(patient(t)))
		time.Sleep(time.Second)
		closeSums(t, values[0], values[1])
		survivor := rescue.Survivor{
			Dir:        processes[2].Options.Dir,
			MemberName: persist.MemberName{Group: "sum", ID: 3},
		}
		must(t, rescue.Recover([]rescue.Survivor{survivor}, func() {}))

		add(t, reopenSum(t, processes[2]), 0)
		p := processes[0]
		p.SetLink(simtest.Link{Delay: 20 * time.Millisecond})
		joiner := reopenSum(t, p)
		for start := time.Now(); time.Since(start) < 5*time.Second; {
			_, _ = raftactor.GroupsAt(patient(t), p.System, p.Address, p.Options)
			time.Sleep(10 * time.Millisecond)
		}
		must(t, joiner.Err())
		add(t, joiner, 1)
	})
}

// The old copies do not notice their age, since the only member that knows it has no leader.
func TestTheLastGoodMemberReportsAMajorityOfOldCopies(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, laterStarts := range []int{1, 2} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			processes := w.Processes(3)
			values := openSum(t, processes...)
			closeSums(t, values...)
			copies := []string{t.TempDir(), t.TempDir()}
			for k, dir := range copies {
				must(t, os.CopyFS(dir, os.DirFS(processes[k].Options.Dir)))
			}
			for range laterStarts {
				for k, p := range processes {
					values[k] = reopenSum(t, p)
				}
				add(t, values[2], 20)
				time.Sleep(3 * time.Second)
				closeSums(t, values...)
			}
			for k, p := range processes[:2] {
				must(t, os.RemoveAll(p.Options.Dir))
				must(t, os.CopyFS(p.Options.Dir, os.DirFS(copies[k])))
				values[k] = reopenSum(t, p)
			}
			add(t, values[0], 1)
			last := reopenSum(t, processes[2])
			time.Sleep(10 * time.Second)
			expectProblemWith(t, last, raft.Problem_GROUP_CONFLICT, "keep the directory")
		})
	}
}
