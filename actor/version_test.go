package raft

import "testing"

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
