package looptest_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func poisonedJournal() *actortest.Journal {
	return &actortest.Journal{OnApply: func(c machine.Command) error {
		if string(c.Data) == "poison" {
			panic("test")
		}
		return nil
	}}
}

func TestACommandThatFailsCanBeSkipped(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	restart := func(skip ...node.Index) node.ID {
		f.Configure = func(c *config.Config) { c.Skip = skip }
		for _, id := range f.Others(0) {
			f.Stop(id)
		}
		for id := node.ID(1); id <= 3; id++ {
			f.Spawn(id, poisonedJournal())
		}
		return f.Elect()
	}
	leader := restart()
	session := f.OpenSession(leader)
	index := node.Index(f.Apply(leader, "before").Index + 1)
	poison := actortest.InSession(session, 1, 1, "poison")
	f.Ask(leader, poison)
	f.Pass(10)
	err := f.Failure(leader, fmt.Sprintf("apply index %d", index)).Error()
	for _, want := range []string{"skip_test.go", "raftctl log", "Config.Skip", "SKIP="} {
		if !strings.Contains(err, want) {
			t.Errorf("got %s, want %q in it", err, want)
		}
	}

	leader = restart(index)
	expectProblem(f, leader, raftpb.Problem_SKIPPING, "snapshot")
	f.Apply(leader, "after")
	check := func() {
		t.Helper()
		retry := f.Ask(leader, poison)
		f.Pass(40)
		f.Rejected(retry, raftpb.Code_SKIPPED, raftpb.Outcome_NOT_APPLIED)
		f.Agree(1, 2, 3)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	}
	check()
	f.Subscribe(leader, 1).Expect("before", "after")
	for id := node.ID(1); id <= 3; id++ {
		actortest.Done[*raftpb.SnapshotTaken](f, id, &raftpb.TakeSnapshot{})
	}
	expectNoProblem(f, raftpb.Problem_SKIPPING)
	leader = restart()
	if first := node.Index(f.Status(leader).FirstIndex); first <= index {
		t.Errorf("the log starts at %d, want it to start after %d", first, index)
	}
	check()
}

func TestASkipOfOneMemberIsReported(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	index := node.Index(f.Apply(leader, "harmless").Index)
	one, late := f.Others(leader)[0], f.Others(leader)[1]
	f.Stop(one)
	f.Stop(late)
	f.Configure = func(c *config.Config) { c.Skip = []node.Index{index} }
	f.Spawn(one, &actortest.Journal{})
	f.Pass(20)
	expectProblem(f, one, raftpb.Problem_DIVERGED, "this member has skipped it")
	expectProblem(f, leader, raftpb.Problem_DIVERGED, "this member has applied it")
	if got := f.Status(one).UnfitReason; got != "" {
		t.Errorf("got the cause %q, want none: only states make a member unfit", got)
	}

	f.Configure = func(*config.Config) {}
	f.Spawn(late, &actortest.Journal{})
	f.Pass(40)
	expectProblem(f, late, raftpb.Problem_DIVERGED, "this member has applied it")

	f.Stop(one)
	f.Spawn(one, &actortest.Journal{})
	f.Pass(40)
	f.Agree(1, 2, 3)
	expectNoProblem(f, raftpb.Problem_DIVERGED)
}

func TestSkipTakesNoIndexZero(t *testing.T) {
	cfg := actortest.NewFixture(t, 1).Config(1)
	cfg.Skip = []node.Index{0}
	if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "Skip") {
		t.Errorf("got %v, want an error about Skip", err)
	}
}
