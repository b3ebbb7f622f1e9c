package raft

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/internal/extension"
)

func poisonedJournal() *journal {
	return &journal{onApply: func(c Command) error {
		if string(c.Data) == "poison" {
			panic("test")
		}
		return nil
	}}
}

func TestACommandThatFailsCanBeSkipped(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	restart := func(skip ...Index) ID {
		f.configure = func(c *Config) { c.Skip = skip }
		for _, id := range f.others(0) {
			f.stop(id)
		}
		for id := ID(1); id <= 3; id++ {
			f.spawn(id, poisonedJournal())
		}
		return f.elect()
	}
	leader := restart()
	session := f.openSession(leader)
	index := Index(f.apply(leader, "before").Index + 1)
	poison := inSession(session, 1, 1, "poison")
	f.ask(leader, poison)
	f.pass(10)
	err := f.failure(leader, fmt.Sprintf("apply index %d", index)).Error()
	for _, want := range []string{"skip_test.go", "raftctl wal dump", "Config.Skip", "SKIP="} {
		if !strings.Contains(err, want) {
			t.Errorf("got %s, want %q in it", err, want)
		}
	}

	leader = restart(index)
	f.expectProblem(leader, Problem_SKIPPING, "snapshot")
	f.apply(leader, "after")
	check := func() {
		t.Helper()
		retry := f.ask(leader, poison)
		f.pass(40)
		f.rejected(retry, Code_SKIPPED, Outcome_NOT_APPLIED)
		f.agree(1, 2, 3)
		f.expectNoProblem(Problem_DIVERGED)
	}
	check()
	f.subscribe(leader, 1).expect("before", "after")
	for id := ID(1); id <= 3; id++ {
		done[*SnapshotTaken](f, id, &TakeSnapshot{})
	}
	f.expectNoProblem(Problem_SKIPPING)
	leader = restart()
	if first := Index(f.status(leader).FirstIndex); first <= index {
		t.Errorf("the log starts at %d, want it to start after %d", first, index)
	}
	check()
}

func TestASkipOfOneMemberIsReported(t *testing.T) {
	f, leader := newGroup(t)
	index := Index(f.apply(leader, "harmless").Index)
	one, late := f.others(leader)[0], f.others(leader)[1]
	f.stop(one)
	f.stop(late)
	f.configure = func(c *Config) { c.Skip = []Index{index} }
	f.spawn(one, &journal{})
	f.pass(20)
	f.expectProblem(one, Problem_DIVERGED, "this member has skipped it")
	f.expectProblem(leader, Problem_DIVERGED, "this member has applied it")
	if got := f.status(one).UnfitReason; got != "" {
		t.Errorf("got the cause %q, want none: only states make a member unfit", got)
	}

	f.configure = func(*Config) {}
	f.spawn(late, &journal{})
	f.pass(40)
	f.expectProblem(late, Problem_DIVERGED, "this member has applied it")

	f.stop(one)
	f.spawn(one, &journal{})
	f.pass(40)
	f.agree(1, 2, 3)
	f.expectNoProblem(Problem_DIVERGED)
}

func TestSkipTakesNoIndexZero(t *testing.T) {
	cfg := newFixture(t, 1).config(1)
	cfg.Skip = []Index{0}
	if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "Skip") {
		t.Errorf("got %v, want an error about Skip", err)
	}
}

func TestACommandOnTrialIsSkippedOnlyIfItFails(t *testing.T) {
	for name, wrap := range map[string]func(*journal) Machine{
		"in memory": func(j *journal) Machine { return j },
		"without snapshots": func(j *journal) Machine {
			j.onSnapshot = func() error { return errors.ErrUnsupported }
			return j
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1, 2, 3)
			for id := ID(1); id <= 3; id++ {
				f.spawnWith(id, func() Machine {
					f.machines[id] = poisonedJournal()
					return extension.OnTrial{
						Machine: wrap(f.machines[id]), Indices: []Index{1, 3, 4, 5, 6, 7, 8, 9, 99},
					}
				})
			}
			leader := f.elect()
			f.apply(leader, "before")
			f.expectNoProblem(Problem_SKIPPING)
			poison := f.ask(leader, &Propose{Command: []byte("poison")})
			f.pass(40)
			f.rejected(poison, Code_SKIPPED, Outcome_NOT_APPLIED)
			f.apply(leader, "after")
			f.pass(40)
			f.subscribe(leader, 1).expect("before", "after")
			f.agree(1, 2, 3)
			if got := f.machines[leader].all(); len(got) != 2 {
				t.Errorf("got %v, want two commands", got)
			}
			f.expectProblem(leader, Problem_SKIPPING, "snapshot")
			f.expectNoProblem(Problem_DIVERGED)
		})
	}
}

func TestATrialThatCannotBeUndoneFailsWithTheSetting(t *testing.T) {
	withoutSnapshots := poisonedJournal()
	withoutSnapshots.onSnapshot = func() error { return errors.ErrUnsupported }
	for name, m := range map[string]Machine{
		"durable":                     &database{journal: poisonedJournal()},
		"the same":                    poisonedJournal(),
		"the same, without snapshots": withoutSnapshots,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1)
			f.spawnWith(1, func() Machine {
				return extension.OnTrial{Machine: m, Indices: []Index{3, 4, 5, 6, 7, 8}}
			})
			index := f.apply(f.elect(), "before").Index + 1
			f.ask(1, &Propose{Command: []byte("poison")})
			f.pass(10)
			err := f.failure(1, "cannot be undone").Error()
			if want := fmt.Sprintf("RAFTACTOR_SKIP=g:%d ", index); !strings.Contains(err, want) {
				t.Errorf("got %s, want %q in it", err, want)
			}
		})
	}
}
