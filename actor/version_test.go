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
