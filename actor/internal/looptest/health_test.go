package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestNothingIsWrongWithAGroupAtWork(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	for id := node.ID(1); id <= 3; id++ {
		f.Unwell(id)
		f.Bad(id, true, true)
	}
}

func TestAMemberThatIsStoppingIsNotLive(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Hold(leader, "/applier")
	f.System.Root.Stop(f.PIDs[leader])
	f.Run()
	f.Unwell(leader, raftpb.Problem_STOPPED)
}

func TestAMemberWithoutTurnsIsStalled(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Hold(leader, "")
	f.Pass(9)
	f.Unwell(leader) // an election timeout has ten ticks
	f.Pass(1)
	f.Unwell(leader, raftpb.Problem_STALLED)
	f.Bad(leader, false, false)
	clear(f.Held)
	f.Settle()
	f.Bad(leader, true, true) // its followers have answered a round of heartbeats
	f.Unwell(leader)
}

func TestAMemberWithoutALeaderIsNotReady(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	alone := f.Others(leader)[0]
	f.Network.Isolate(alone, 1, 2, 3)
	f.Pass(40)
	f.Unwell(alone, raftpb.Problem_NO_LEADER)
	f.Bad(alone, true, false)
	f.Bad(f.Others(alone)[0], true, true)
}

func TestALeaderNamesTheVoterThatIsSilent(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	silent := f.Others(leader)[1]
	// a learner does not count
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, ""))
	f.Network.Isolate(silent, 1, 2, 3)
	f.Pass(9)
	f.Unwell(leader)
	f.Pass(3)
	if p := f.Unwell(leader, raftpb.Problem_VOTER_SILENT); p[0].Member != uint64(silent) {
		t.Errorf("got %v, want member %d", p[0], silent)
	}
	f.Bad(leader, true, true)
	f.Network.Heal()
	f.Pass(10)
	f.Unwell(leader)
}

func TestAMachineThatDoesNotApplyIsStalled(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	leader := spawnSleepless(f)
	f.Hold(leader, "/applier")
	f.Pass(200)
	f.Unwell(leader) // there is nothing to apply
	f.Propose(leader, "a")
	f.Settle()
	f.Pass(99)
	f.Unwell(leader)
	f.Pass(1)
	f.Unwell(leader, raftpb.Problem_MACHINE_STALLED)
	f.Bad(leader, true, false)
	clear(f.Held)
	f.Settle()
	f.Unwell(leader)
}

func TestAMachineWithMuchToApplyIsBehind(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.UnappliedBytesMax = 1000 }
	f.SpawnFounders()
	f.Elect()
	f.Hold(1, "/applier")
	f.Propose(1, strings.Repeat("x", 600))
	f.Settle()
	f.Unwell(1)
	f.Propose(1, strings.Repeat("x", 200))
	f.Settle()
	f.Unwell(1, raftpb.Problem_MACHINE_BEHIND)
	f.Bad(1, true, false)
}

func TestAMachineThatHasASnapshotToRestoreIsBehind(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b")
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Stop(leader)
	next := f.Elect()
	f.Hold(leader, "/applier")
	f.Spawn(leader, &actortest.Journal{})
	f.Pass(10)
	f.Unwell(leader, raftpb.Problem_MACHINE_BEHIND, raftpb.Problem_CATCHING_UP)
	f.Bad(leader, true, false)
	if s := f.Status(leader); s.AppliedIndex != 0 || s.Leader != uint64(next) {
		t.Errorf("%d is applied, and %d leads", s.AppliedIndex, s.Leader)
	}
	clear(f.Held)
	f.Settle()
	f.Unwell(leader)
}

func TestAQueueThatIsNearlyFullIsNamed(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax = 8 }
	f.SpawnFounders()
	f.Elect()
	f.Hold(1, "")
	for range 6 {
		f.Propose(1, "a")
	}
	f.Unwell(1)
	f.Propose(1, "a")
	if p := f.Unwell(1,
		raftpb.Problem_QUEUE_NEARLY_FULL); p[0].Detail != "7 of Config.RequestsMax = 8" {
		t.Errorf("got %q", p[0].Detail)
	}
	f.Bad(1, true, true)
}
