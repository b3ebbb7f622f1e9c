package looptest_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A voter that is down may still have the old version. A member that joins with it applies nothing.
func TestCommandsWaitForTheVersionOfAllVoters(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	for id := range node.ID(3) {
		f.Stop(id + 1)
	}
	f.Spawn(1, &actortest.Journal{})
	f.Spawn(2, &actortest.Journal{})
	leader := f.Elect()
	f.Pass(40)
	in := f.Propose(leader, "early")
	f.Settle()
	f.Rejected(in, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED)

	f.Spawn(3, &actortest.Journal{})
	f.Until("the group has version 1", func() bool { return f.Status(3).GroupVersion == 1 })
	f.Apply(3, "new")

	f.Configure = func(*config.Config) {}
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 4, Address: "host-4"})
	f.Pass(5)
	f.Failure(4, "upgrade the program")
	if got := f.Machines[4].All(); len(got) > 0 {
		t.Errorf("the old machine has applied %v", actortest.Texts(got))
	}
	if got := f.Status(leader).GroupVersion; got != 1 {
		t.Errorf("got version %d after a membership change, want 1", got)
	}
}

// An older member would accept the command as one of its own version.
func TestAClientStaysWithItsUpgradedMember(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	upgraded := f.Others(leader)[0]
	f.Stop(upgraded)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	f.Spawn(upgraded, &actortest.Journal{})
	client := clientOf(f, client.Config{}, upgraded)
	defer client.Close()
	proposal := f.Proposes(t.Context(), client, "new")
	if f.Pass(100); proposal.Ended > 0 {
		t.Errorf("got %v, %v before the upgrade of the others", proposal.Result, proposal.Err)
	}
}

func TestTheVersionWaitsForARunningLearner(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 4, Address: "host-4"})
	f.Configure = func(c *config.Config) { c.Version = 1 }
	for id := range node.ID(3) {
		f.Stop(id + 1)
		f.Spawn(id+1, &actortest.Journal{})
		f.Pass(100)
	}
	if v := f.Status(1).GroupVersion; v != 0 {
		t.Errorf("got version %d", v)
	}
}

func TestTheVersionNeverFalls(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Pass(40)
	f.Stop(leader)
	leader = f.Elect()
	if f.Pass(40); f.Status(leader).GroupVersion != 1 {
		t.Error("the version has fallen")
	}
}

// The version of a command is that of its sender, whichever member leads.
func TestCommandsKeepTheirVersion(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	client := clientOf(f, client.Config{Version: new(uint32(1))}, leader)
	defer client.Close()
	early := f.Proposes(t.Context(), client, "new")
	upgraded := f.Others(leader)[0]
	f.Stop(upgraded)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	f.Spawn(upgraded, &actortest.Journal{})
	f.Pass(20)
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(upgraded)})
	if f.Apply(leader, "old"); early.Ended > 0 {
		t.Errorf("got %v, %v for a command of a newer client", early.Result, early.Err)
	}
}

// restartAll restarts one member after the other with a version.
func restartAll(
	f *actortest.Fixture, version uint32, machine func() *actortest.Journal,
) (leader node.ID) {
	f.Configure = func(c *config.Config) { c.Version = version }
	for _, id := range f.Others(0) {
		f.Stop(id)
		f.Spawn(id, machine())
		leader = f.Elect()
	}
	return leader
}

func TestAReleaseCanBeRolledBackUntilACommandNeedsIt(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	machine := func() *actortest.Journal { return &actortest.Journal{} }
	leader := restartAll(f, 2, machine)
	expectNoProblem(f, raftpb.Problem_UPGRADING)
	actortest.Done[*raftpb.Proposed](f, f.Others(leader)[0],
		&raftpb.Propose{Version: new(uint32(1))})
	if s := f.Status(leader); s.GroupVersion != 2 || s.GetRequiredVersion() != 1 {
		t.Fatalf("got the versions %d and %d, want 2 and 1", s.GroupVersion, s.GetRequiredVersion())
	}
	f.Apply(restartAll(f, 1, machine), "old")
	leader = restartAll(f, 2, machine)
	f.Apply(f.Others(leader)[0], "new")
	f.Stop(leader)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	if _, err := spawn.RaftActor(f.System.Root, f.Config(leader), actortest.NewJournal); err == nil {
		t.Error("the old version has started after a command of the new one")
	}
}

func TestTheFirstNewCommandNeedsOnlyAMajority(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	f.Stop(restartAll(f, 1, func() *actortest.Journal { return &actortest.Journal{} }))
	leader := f.Elect()
	f.Pass(10)
	f.Apply(leader, "new")
}

func TestACommandHasTheSameVersionEverywhere(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	check := func(command []byte, version uint32) {
		if string(command) != fmt.Sprint(version) {
			t.Errorf("got version %d, want %s", version, command)
		}
	}
	machine := func() *actortest.Journal {
		return &actortest.Journal{OnApply: func(c machine.Command) error {
			check(c.Data, c.Version)
			return nil
		}}
	}
	checkStream := func(id node.ID, from uint64, want int) {
		t.Helper()
		in := f.Ask(id, &raftpb.Subscribe{FromIndex: from})
		f.Settle()
		commands := 0
		for _, m := range in.All() {
			if m, ok := m.(*raftpb.Applied); ok {
				check(m.Command, m.Version)
				commands++
			}
		}
		if commands != want {
			t.Errorf("got %d commands from index %d, want %d", commands, from, want)
		}
	}
	f.Apply(restartAll(f, 1, machine), "1")
	leader := restartAll(f, 2, machine)
	old := actortest.Done[*raftpb.Proposed](f, leader,
		&raftpb.Propose{Command: []byte("1"), Version: new(uint32(1))})
	f.Apply(leader, "2")
	actortest.Done[*raftpb.Proposed](f, leader,
		&raftpb.Propose{Command: []byte("2"), Version: new(uint32(1))})
	checkStream(leader, 1, 4)
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Apply(restartAll(f, 2, machine), "2")
	checkStream(leader, old.Index, 0)
	checkStream(leader, old.Index+1, 3)
}

// The version is part of the configuration, of which only one change can be in progress.
func TestACommandWaitsForTheChangeBeforeItsVersion(t *testing.T) {
	for name, isForwarded := range map[string]bool{"at the leader": false, "forwarded": true} {
		t.Run(name, func(t *testing.T) {
			f, _ := actortest.NewGroup(t)
			id := restartAll(f, 2, func() *actortest.Journal { return &actortest.Journal{} })
			if f.Pass(40); isForwarded {
				id = f.Others(id)[0]
			}
			first := f.Ask(id, &raftpb.Propose{Version: new(uint32(1))})
			second := f.Ask(id, &raftpb.Propose{Version: new(uint32(2))})
			f.Pass(10)
			if actortest.Only[*raftpb.Proposed](f,
				first).Index >= actortest.Only[*raftpb.Proposed](f, second).Index {
				t.Error("the second command has overtaken the first")
			}
		})
	}
}

func TestANewLeaderAwaitsTheVersionOfAMemberThatWasRolledBack(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	former := restartAll(f, 1, func() *actortest.Journal { return &actortest.Journal{} })
	leader, old := f.Others(former)[0], f.Others(former)[1]
	f.Stop(old)
	actortest.Done[*raftpb.LeadershipTransferred](f, former,
		&raftpb.TransferLeadership{Target: uint64(leader)})
	in := f.Propose(leader, "new")
	f.Settle()
	f.Configure = func(*config.Config) {}
	f.Spawn(old, &actortest.Journal{})
	f.Pass(40)
	f.Rejected(in, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED)
}

// No leader records the version until a command needs it. After a restart of the others, a voter
// that is down holds the version back, although it has never run another one.
func TestAVoterThatIsDownIsNamedAsACauseOfAnOldVersion(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.Version = 1 }
	f.SpawnFounders()
	f.Elect()
	for id := range node.ID(3) {
		f.Stop(id + 1)
	}
	f.Spawn(1, &actortest.Journal{})
	f.Spawn(3, &actortest.Journal{})
	leader := f.Elect()
	in := f.Ask(leader, &raftpb.Propose{Version: new(uint32(1))})
	f.Until("the command has a reply", func() bool { return len(in.All()) > 0 })
	const want = "a member that is down may count as not upgraded: start or remove it"
	got := f.Rejected(in, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED).Detail
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	expectProblem(f, 1, raftpb.Problem_UPGRADING, want)
	expectProblem(f, 3, raftpb.Problem_UPGRADING, want)
}
