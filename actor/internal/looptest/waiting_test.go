package looptest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// expectInOrder waits for the replies to proposals, and wants ascending indices.
func expectInOrder(f *actortest.Fixture, asked ...*actortest.Inbox) {
	f.Helper()
	last := uint64(0)
	for k, in := range asked {
		f.Until("a reply", func() bool { return len(in.All()) > 0 })
		index := actortest.Only[*raftpb.Proposed](f, in).Index
		if index <= last {
			f.Fatalf("proposal %d has index %d, after %d", k, index, last)
		}
		last = index
	}
}

func TestRequestsWaitForTheFounding(t *testing.T) {
	for _, version := range []uint32{0, 2} {
		for _, id := range []node.ID{1, 2, 3} {
			f := actortest.NewFixture(t, 1, 2, 3)
			f.Configure = func(c *config.Config) { c.Version = version }
			f.Spawn(id, &actortest.Journal{})
			proposals := []*actortest.Inbox{f.Propose(id, "a"), f.Propose(id, "b")}
			query, ready := f.Ask(id, &raftpb.Query{}), f.Ask(id, &raftpb.AwaitReady{})
			session, change := f.Ask(id, &raftpb.OpenSession{}), f.Ask(id, actortest.Promote(id))
			f.Pass(40)
			proposals = append(proposals, f.Propose(id, "c"))
			f.Spawn(id%3+1, &actortest.Journal{})
			f.Spawn((id+1)%3+1, &actortest.Journal{})
			expectInOrder(f, proposals...)
			f.Pass(10)
			actortest.Only[*raftpb.Answer](f, query)
			actortest.Only[*raftpb.IsReady](f, ready)
			actortest.Only[*raftpb.SessionOpened](f, session)
			actortest.Only[*raftpb.MembersChanged](f, change)
		}
	}
}

func TestProposalsWaitForTheMachine(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	f.SpawnFounders()
	first, second := f.Propose(1, "a"), f.AskAsClient(1, &raftpb.Propose{})
	f.Pass(30)
	clear(f.Held)
	expectInOrder(f, first, second)
}

func TestARequestWithoutALeaderTimesOutWithTheCause(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2)
	f.Spawn(1, &actortest.Journal{})
	for _, request := range []any{
		&raftpb.Propose{TimeoutMs: 7000}, &raftpb.Query{TimeoutMs: 7000},
	} {
		in := f.Ask(1, request)
		f.Pass(int(7 * time.Second / actortest.Step))
		f.NoReply(in)
		f.Pass(2)
		r := f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
		if !strings.Contains(r.Detail, "founders 2 (host-2)") {
			t.Errorf("got %q, want the missing founder", r.Detail)
		}
	}
}

func TestProposalsWaitForTheEndOfATransfer(t *testing.T) {
	for _, id := range []node.ID{1, 2, 3} {
		f, leader := actortest.NewGroup(t)
		f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(f.Others(leader)[0])})
		var asked []*actortest.Inbox
		for range 10 {
			f.Run()
			asked = append(asked, f.Propose(id, "a"))
			f.Run()
			f.Network.Deliver()
		}
		expectInOrder(f, asked...)
	}
}

func TestAReturnedProposalIsNotAppliedAfterALaterOne(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if len(e.Forwards) == 3 {
			e.Forwards[0].Drop()
			e.Forwards[2].Drop()
		}
		return []*node.PeerEnvelope{e}
	}
	a, b, c := f.Propose(follower, "a"), f.Propose(follower, "b"), f.Propose(follower, "c")
	expectInOrder(f, b, c)
	f.Rejected(a, raftpb.Code_UNREACHABLE, raftpb.Outcome_NOT_APPLIED)
}

func TestALastingChangeHoldsNoProposalUp(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Pass(20)
	newer, usual := f.Ask(leader, &raftpb.Propose{Version: new(uint32(1))}), f.Propose(leader, "a")
	f.Settle()
	f.Rejected(newer, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED)
	actortest.Only[*raftpb.Proposed](f, usual)
}

func TestTheNameOfAClientCountsOnlyInADifferentSystem(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2)
	f.Spawn(1, &actortest.Journal{})
	const name = "raft-replies$1" // as in all releases
	local, remote := actortest.NewInbox(f.System), actortest.NewInbox(f.System)
	localPID, _ := f.System.ProcessRegistry.Add(local, name)
	f.System.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return remote, pid.Address == "elsewhere"
	})
	for _, sender := range []*actor.PID{localPID, actor.NewPID("elsewhere", name)} {
		f.System.Root.RequestWithCustomSender(f.PIDs[1], &raftpb.Propose{}, sender)
	}
	f.Pass(int(time.Second / actortest.Step))
	f.Rejected(remote, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
	f.NoReply(local)
}
