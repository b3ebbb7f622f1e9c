package client

import (
	"context"
	"testing"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// TestStoppedLeaderIsSucceededWithoutATick: the client beside a follower has a command on the way to
// the old leader, and another one comes while there is no leader.
func TestStoppedLeaderIsSucceededWithoutATick(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	c := clientOf(f, Config{}, follower)
	f.End(f.Proposes(context.Background(), c, "before"))
	f.Held[actorname.MemberName("g", leader)] = true
	onTheWay := f.Proposes(context.Background(), c, "on the way")
	f.Settle()
	clear(f.Held)
	f.System.Root.Stop(f.PIDs[leader])
	next := f.Proposes(context.Background(), c, "next")
	f.Settle()
	if now := f.Leader(); now == 0 || now == leader {
		t.Fatalf("member %d leads", now)
	}
	for _, p := range []*actortest.Promise{onTheWay, next} {
		if p.Ended != 1 || p.Err != nil {
			t.Errorf("a proposal has ended %d times, with %v", p.Ended, p.Err)
		}
	}
	f.Pass(5)
	f.Agree(f.Others(0)...)
}

// reportLoss publishes the link's event for a lost connection to a member.
func reportLoss(f *actortest.Fixture, id node.ID) {
	f.System.EventStream.Publish(&node.AddressUnreachable{Address: actortest.HostOf(id)})
}

// The client has no member in its own system, and its leader's process ends.
func TestAClientElsewhereGoesOnAfterItsLeadersEnd(t *testing.T) {
	for name, wait := range map[string]func(*actortest.Fixture, node.ID){
		"with the link, without a tick": reportLoss,
		"with only remoting, when the command is late": func(f *actortest.Fixture, _ node.ID) {
			f.Pass(int(3 * lateTicks * clientTick / actortest.Step))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewScatteredGroup(t)
			c := awayClient(f, 1, 2, 3)
			f.End(f.Proposes(t.Context(), c, "before"))
			f.Held[actorname.MemberName("g", leader)] = true
			inFlight := f.Proposes(t.Context(), c, "in flight")
			f.Settle()
			clear(f.Held)
			f.Crash(leader)
			wait(f, leader)
			next := f.Proposes(t.Context(), c, "next")
			f.Settle()
			for _, p := range []*actortest.Promise{inFlight, next} {
				if p.Ended != 1 || p.Err != nil {
					t.Errorf("a proposal has ended %d times, with %v", p.Ended, p.Err)
				}
			}
		})
	}
}

// TestRequestToASilentLeaderIsGivenUpForTheNext: if it can be repeated. The transport may notice the
// silence much later.
func TestRequestToASilentLeaderIsGivenUpForTheNext(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	session := actortest.Done[*raftpb.SessionOpened](f, follower, &raftpb.OpenSession{}).Session
	f.Network.Isolate(leader, f.Others(leader)...)
	repeatable := f.Ask(follower,
		&raftpb.Propose{Command: []byte("a"), Session: session, Sequence: 1})
	other := f.Propose(follower, "b")
	f.Until("another leader", func() bool { now := f.Leader(); return now != 0 && now != leader })
	f.Pass(2)
	f.Rejected(repeatable, raftpb.Code_UNREACHABLE, raftpb.Outcome_UNKNOWN)
	f.NoReply(other)
}

// TestRequestsWaitForTheNextLeader: not longer than an election timeout, and not if there never was
// a leader.
func TestRequestsWaitForTheNextLeader(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Spawn(1, &actortest.Journal{})
	early := f.AskAsClient(1, &raftpb.Propose{Command: []byte("a")})
	f.Settle()
	f.Rejected(early, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
	f.Spawn(2, &actortest.Journal{})
	f.Spawn(3, &actortest.Journal{})
	leader := f.Elect()
	follower, other := f.Others(leader)[0], f.Others(leader)[1]
	f.Network.Isolate(other, 1, 2, 3) // so that no leader is elected
	f.Stop(leader)
	asked := []*actortest.Inbox{
		f.AskAsClient(follower, &raftpb.Propose{Command: []byte("b")}),
		f.AskAsClient(follower, &raftpb.Query{}),
		f.AskAsClient(follower, &raftpb.Propose{Command: []byte("c"), Direct: true}),
	}
	f.Pass(8)
	for _, in := range asked {
		f.NoReply(in)
	}
	f.Pass(3)
	for _, in := range asked {
		f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
	}
}

// TestAGroupThatStartsHasALeaderWithoutATick: a new one, and one whose members had all stopped.
func TestAGroupThatStartsHasALeaderWithoutATick(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.SpawnFounders()
	f.Settle()
	if f.Leader() == 0 {
		t.Error("a new group has no leader")
	}
	for id := node.ID(1); id <= 3; id++ {
		f.Stop(id)
	}
	f.SpawnFounders()
	f.Settle()
	if f.Leader() == 0 {
		t.Error("a group that was started again has no leader")
	}
}

// TestOnlyVoterLeadsAtOnce: but a lone founder on a network first listens for others.
func TestOnlyVoterLeadsAtOnce(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Spawn(1, &actortest.Journal{})
	if f.Leader() != 1 {
		t.Error("a new member in memory does not lead at once")
	}
	f = actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) {
		c.Transport = actortest.Addressed{Transport: c.Transport, At: "host-1"}
	}
	f.Spawn(1, &actortest.Journal{})
	f.Pass(9)
	if f.Leader() != 0 {
		t.Error("a new member on a network leads before an election timeout has passed")
	}
	f.Elect()
	f.Stop(1)
	f.Spawn(1, &actortest.Journal{})
	if f.Leader() != 1 {
		t.Error("a member that was started again does not lead at once")
	}
}
