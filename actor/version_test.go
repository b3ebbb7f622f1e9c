package raft

import (
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/node"
)

// A voter that is down may still have the old version. A member that joins with it applies nothing.
func TestCommandsWaitForTheVersionOfAllVoters(t *testing.T) {
	f, _ := newGroup(t)
	f.configure = func(c *Config) { c.Version = 1 }
	for id := range ID(3) {
		f.stop(id + 1)
	}
	f.spawn(1, &journal{})
	f.spawn(2, &journal{})
	leader := f.elect()
	f.pass(40)
	in := f.propose(leader, "early")
	f.settle()
	f.rejected(in, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED)

	f.spawn(3, &journal{})
	f.until("the group has version 1", func() bool { return f.status(3).GroupVersion == 1 })
	f.apply(3, "new")

	f.configure = func(*Config) {}
	f.spawnJoiner(4, &journal{})
	done[*MembersChanged](f, leader, &ChangeMembers{Change: ChangeMembers_ADD, Id: 4, Address: "host-4"})
	f.pass(5)
	f.failure(4, "upgrade the program")
	if got := f.machines[4].all(); len(got) > 0 {
		t.Errorf("the old machine has applied %v", texts(got))
	}
	if got := f.status(leader).GroupVersion; got != 1 {
		t.Errorf("got version %d after a membership change, want 1", got)
	}
}

// An older member would accept the command as one of its own version.
func TestAClientStaysWithItsUpgradedMember(t *testing.T) {
	f, leader := newGroup(t)
	upgraded := f.others(leader)[0]
	f.stop(upgraded)
	f.configure = func(c *Config) { c.Version = 1 }
	f.spawn(upgraded, &journal{})
	client := f.client(ClientConfig{}, upgraded)
	defer client.Close()
	proposal := f.proposes(t.Context(), client, "new")
	if f.pass(100); proposal.ended > 0 {
		t.Errorf("got %v, %v before the upgrade of the others", proposal.result, proposal.err)
	}
}

func TestTheVersionWaitsForARunningLearner(t *testing.T) {
	f, leader := newGroup(t)
	f.spawnJoiner(4, &journal{})
	done[*MembersChanged](f, leader, &ChangeMembers{Change: ChangeMembers_ADD, Id: 4, Address: "host-4"})
	f.configure = func(c *Config) { c.Version = 1 }
	for id := range ID(3) {
		f.stop(id + 1)
		f.spawn(id+1, &journal{})
		f.pass(100)
	}
	if v := f.status(1).GroupVersion; v != 0 {
		t.Errorf("got version %d", v)
	}
}

func TestTheVersionNeverFalls(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.Version = 1 }
	f.spawnFounders()
	leader := f.elect()
	f.pass(40)
	f.stop(leader)
	leader = f.elect()
	if f.pass(40); f.status(leader).GroupVersion != 1 {
		t.Error("the version has fallen")
	}
}

// The version of a command is that of its sender, whichever member leads.
func TestCommandsKeepTheirVersion(t *testing.T) {
	f, leader := newGroup(t)
	client := f.client(ClientConfig{Version: new(uint32(1))}, leader)
	defer client.Close()
	early := f.proposes(t.Context(), client, "new")
	upgraded := f.others(leader)[0]
	f.stop(upgraded)
	f.configure = func(c *Config) { c.Version = 1 }
	f.spawn(upgraded, &journal{})
	f.pass(20)
	done[*LeadershipTransferred](f, leader, &TransferLeadership{Target: uint64(upgraded)})
	if f.apply(leader, "old"); early.ended > 0 {
		t.Errorf("got %v, %v for a command of a newer client", early.result, early.err)
	}
}

// restartAll restarts one member after the other with a version.
func (f *fixture) restartAll(version uint32, machine func() *journal) (leader ID) {
	f.configure = func(c *Config) { c.Version = version }
	for _, id := range f.others(0) {
		f.stop(id)
		f.spawn(id, machine())
		leader = f.elect()
	}
	return leader
}

func TestAReleaseCanBeRolledBackUntilACommandNeedsIt(t *testing.T) {
	f, _ := newGroup(t)
	machine := func() *journal { return &journal{} }
	leader := f.restartAll(2, machine)
	f.expectNoProblem(Problem_UPGRADING)
	done[*Proposed](f, f.others(leader)[0], &Propose{Version: new(uint32(1))})
	if s := f.status(leader); s.GroupVersion != 2 || s.GetRequiredVersion() != 1 {
		t.Fatalf("got the versions %d and %d, want 2 and 1", s.GroupVersion, s.GetRequiredVersion())
	}
	f.apply(f.restartAll(1, machine), "old")
	leader = f.restartAll(2, machine)
	f.apply(f.others(leader)[0], "new")
	f.stop(leader)
	f.configure = func(c *Config) { c.Version = 1 }
	if _, err := Spawn(f.system.Root, f.config(leader), newJournal); err == nil {
		t.Error("the old version has started after a command of the new one")
	}
}

func TestTheFirstNewCommandNeedsOnlyAMajority(t *testing.T) {
	f, _ := newGroup(t)
	f.stop(f.restartAll(1, func() *journal { return &journal{} }))
	leader := f.elect()
	f.pass(10)
	f.apply(leader, "new")
}

// A follower of an older release holds its commands until the configuration has their version.
func TestTheVersionRisesAtOnceForAnOlderRelease(t *testing.T) {
	f, _ := newGroup(t)
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if m, ok := m.(*node.HeartbeatReply); ok {
				m.RequiresVersion, m.Time = false, 0
			}
		}
		return []*node.PeerEnvelope{e}
	}
	leader := f.restartAll(1, func() *journal { return &journal{} })
	if got := f.status(leader).GetRequiredVersion(); got != 1 {
		t.Errorf("got version %d, want 1", got)
	}
}

func TestACommandHasTheSameVersionEverywhere(t *testing.T) {
	f, _ := newGroup(t)
	check := func(command []byte, version uint32) {
		if string(command) != fmt.Sprint(version) {
			t.Errorf("got version %d, want %s", version, command)
		}
	}
	machine := func() *journal {
		return &journal{onApply: func(c Command) error { check(c.Data, c.Version); return nil }}
	}
	checkStream := func(id ID, from uint64, want int) {
		t.Helper()
		in := f.ask(id, &Subscribe{FromIndex: from})
		f.settle()
		commands := 0
		for _, m := range in.all() {
			if m, ok := m.(*Applied); ok {
				check(m.Command, m.Version)
				commands++
			}
		}
		if commands != want {
			t.Errorf("got %d commands from index %d, want %d", commands, from, want)
		}
	}
	f.apply(f.restartAll(1, machine), "1")
	leader := f.restartAll(2, machine)
	old := done[*Proposed](f, leader, &Propose{Command: []byte("1"), Version: new(uint32(1))})
	f.apply(leader, "2")
	done[*Proposed](f, leader, &Propose{Command: []byte("2"), Version: new(uint32(1))})
	checkStream(leader, 1, 4)
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	f.apply(f.restartAll(2, machine), "2")
	checkStream(leader, old.Index, 0)
	checkStream(leader, old.Index+1, 3)
}

// The version is part of the configuration, of which only one change can be in progress.
func TestACommandWaitsForTheChangeBeforeItsVersion(t *testing.T) {
	for name, isForwarded := range map[string]bool{"at the leader": false, "forwarded": true} {
		t.Run(name, func(t *testing.T) {
			f, _ := newGroup(t)
			id := f.restartAll(2, func() *journal { return &journal{} })
			if f.pass(40); isForwarded {
				id = f.others(id)[0]
			}
			first := f.ask(id, &Propose{Version: new(uint32(1))})
			second := f.ask(id, &Propose{Version: new(uint32(2))})
			f.pass(10)
			if only[*Proposed](f, first).Index >= only[*Proposed](f, second).Index {
				t.Error("the second command has overtaken the first")
			}
		})
	}
}

func TestANewLeaderAwaitsTheVersionOfAMemberThatWasRolledBack(t *testing.T) {
	f, _ := newGroup(t)
	former := f.restartAll(1, func() *journal { return &journal{} })
	leader, old := f.others(former)[0], f.others(former)[1]
	f.stop(old)
	done[*LeadershipTransferred](f, former, &TransferLeadership{Target: uint64(leader)})
	in := f.propose(leader, "new")
	f.settle()
	f.configure = func(*Config) {}
	f.spawn(old, &journal{})
	f.pass(40)
	f.rejected(in, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED)
}

// No leader records the version until a command needs it. After a restart of the others, a voter
// that is down holds the version back, although it has never run another one.
func TestAVoterThatIsDownIsNamedAsACauseOfAnOldVersion(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.Version = 1 }
	f.spawnFounders()
	f.elect()
	for id := range ID(3) {
		f.stop(id + 1)
	}
	f.spawn(1, &journal{})
	f.spawn(3, &journal{})
	leader := f.elect()
	in := f.ask(leader, &Propose{Version: new(uint32(1))})
	f.until("the command has a reply", func() bool { return len(in.all()) > 0 })
	const want = "a member that is down may count as not upgraded: start or remove it"
	got := f.rejected(in, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED).Detail
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	f.expectProblem(1, Problem_UPGRADING, want)
	f.expectProblem(3, Problem_UPGRADING, want)
}
