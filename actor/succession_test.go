package raft

import (
	"context"
	"testing"
)

// TestStoppedLeaderIsSucceededWithoutATick: the client beside a follower has a command on the way to
// the old leader, and another one comes while there is no leader.
func TestStoppedLeaderIsSucceededWithoutATick(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	c := f.client(ClientConfig{}, follower)
	f.end(f.proposes(context.Background(), c, "before"))
	f.held[Name("g", leader)] = true
	onTheWay := f.proposes(context.Background(), c, "on the way")
	f.settle()
	clear(f.held)
	f.system.Root.Stop(f.pids[leader])
	next := f.proposes(context.Background(), c, "next")
	f.settle()
	if now := f.leader(); now == 0 || now == leader {
		t.Fatalf("member %d leads", now)
	}
	for _, p := range []*promise{onTheWay, next} {
		if p.ended != 1 || p.err != nil {
			t.Errorf("a proposal has ended %d times, with %v", p.ended, p.err)
		}
	}
	f.pass(5)
	f.agree(f.others(0)...)
}

// TestClientElsewhereGoesOnWithoutATick: it has no member in its own system, and its leader's process
// ends.
func TestClientElsewhereGoesOnWithoutATick(t *testing.T) {
	f, leader := newScatteredGroup(t)
	c := awayClient(f, 1, 2, 3)
	f.end(f.proposes(t.Context(), c, "before"))
	f.held[Name("g", leader)] = true
	onTheWay := f.proposes(t.Context(), c, "on the way")
	f.settle()
	clear(f.held)
	f.crash(leader)
	next := f.proposes(t.Context(), c, "next")
	f.settle()
	for _, p := range []*promise{onTheWay, next} {
		if p.ended != 1 || p.err != nil {
			t.Errorf("a proposal has ended %d times, with %v", p.ended, p.err)
		}
	}
}

// TestRequestToASilentLeaderIsGivenUpForTheNext: if it can be repeated. The transport may notice the
// silence much later.
func TestRequestToASilentLeaderIsGivenUpForTheNext(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	session := done[*SessionOpened](f, follower, &OpenSession{}).Session
	f.network.isolate(leader, f.others(leader)...)
	repeatable := f.ask(follower, &Propose{Command: []byte("a"), Session: session, Sequence: 1})
	other := f.propose(follower, "b")
	f.until("another leader", func() bool { now := f.leader(); return now != 0 && now != leader })
	f.pass(2)
	f.rejected(repeatable, Code_UNREACHABLE, Outcome_UNKNOWN)
	f.noReply(other)
}

// TestRequestsWaitForTheNextLeader: not longer than an election timeout, and not if there never was
// a leader.
func TestRequestsWaitForTheNextLeader(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawn(1, &journal{})
	early := f.askAsClient(1, &Propose{Command: []byte("a")})
	f.settle()
	f.rejected(early, Code_NOT_LEADER, Outcome_NOT_APPLIED)
	f.spawn(2, &journal{})
	f.spawn(3, &journal{})
	leader := f.elect()
	follower, other := f.others(leader)[0], f.others(leader)[1]
	f.network.isolate(other, 1, 2, 3) // so that no leader is elected
	f.stop(leader)
	asked := []*inbox{
		f.askAsClient(follower, &Propose{Command: []byte("b")}), f.askAsClient(follower, &Query{}),
		f.askAsClient(follower, &Propose{Command: []byte("c"), Direct: true}),
	}
	f.pass(8)
	for _, in := range asked {
		f.noReply(in)
	}
	f.pass(3)
	for _, in := range asked {
		f.rejected(in, Code_NOT_LEADER, Outcome_NOT_APPLIED)
	}
}

// TestAGroupThatStartsHasALeaderWithoutATick: a new one, and one whose members had all stopped.
func TestAGroupThatStartsHasALeaderWithoutATick(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawnFounders()
	f.settle()
	if f.leader() == 0 {
		t.Error("a new group has no leader")
	}
	for id := ID(1); id <= 3; id++ {
		f.stop(id)
	}
	f.spawnFounders()
	f.settle()
	if f.leader() == 0 {
		t.Error("a group that was started again has no leader")
	}
}

// TestOnlyVoterLeadsAtOnce: but a lone founder on a network first listens for others.
func TestOnlyVoterLeadsAtOnce(t *testing.T) {
	f := newFixture(t, 1)
	f.spawn(1, &journal{})
	if f.leader() != 1 {
		t.Error("a new member in memory does not lead at once")
	}
	f = newFixture(t, 1)
	f.configure = func(c *Config) { c.Transport = addressed{c.Transport, "host-1"} }
	f.spawn(1, &journal{})
	f.pass(9)
	if f.leader() != 0 {
		t.Error("a new member on a network leads before an election timeout has passed")
	}
	f.elect()
	f.stop(1)
	f.spawn(1, &journal{})
	if f.leader() != 1 {
		t.Error("a member that was started again does not lead at once")
	}
}
