package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
)

func TestOverloadedByPendingMax(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.PendingMax = 3 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Network.Isolate(leader, f.Others(leader)...)
	var asked []*actortest.Inbox
	for range 5 {
		asked = append(asked, f.Propose(leader, "x"))
	}
	f.Settle()
	for _, in := range asked[:3] {
		f.NoReply(in)
	}
	for _, in := range asked[3:] {
		if r := f.Rejected(in, raftpb.Code_OVERLOADED,
			raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
			t.Errorf("got %v, want a time to wait", r)
		}
	}
	f.Network.Heal()
	f.Until("answers", func() bool { return len(asked[2].All()) > 0 })
	f.Elect()
	f.Apply(f.Leader(), "there is room again")
}

func TestOverloadedByRequestsMax(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax = 2 }
	f.SpawnFounders()
	f.Elect()
	var asked []*actortest.Inbox
	for range 4 { // all of them before the actor's next turn
		asked = append(asked, f.Propose(1, "x"))
	}
	for _, in := range asked[2:] {
		f.Rejected(in, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
	}
	f.Settle()
	for _, in := range asked[:2] {
		actortest.Only[*raftpb.Proposed](f, in)
	}
}

func TestOverloadedByRequestBytesMax(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestBytesMax = 1000 }
	f.SpawnFounders()
	f.Elect()
	first := f.Propose(1, strings.Repeat("x", 800))
	second := f.Propose(1, strings.Repeat("y", 800))
	f.Rejected(second, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, first)
}

func TestOverloadedByUncommittedBytesMax(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.UncommittedBytesMax = 100 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Network.Isolate(leader, f.Others(leader)...)
	taken := f.Propose(leader, strings.Repeat("x", 50))
	refused := f.Propose(leader, strings.Repeat("y", 50))
	f.Settle()
	f.NoReply(taken)
	f.Rejected(refused, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
}

func TestTooLarge(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.CommandBytesMax = 10 }
	f.SpawnFounders()
	f.Elect()
	fits, tooLarge, after := f.Propose(1, "0123456789"), f.Propose(1, "0123456789a"),
		f.Propose(1, "b")
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, fits)
	f.Rejected(tooLarge, raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED)
	actortest.Only[*raftpb.Proposed](f, after)
}

// What runs the group is taken even when as many proposals wait as may.
func TestAnOverloadedLeaderCanBeToldToHandOver(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.PendingMax = 1 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Network.Isolate(leader, f.Others(leader)...)
	f.Propose(leader, "waits")
	full := f.Propose(leader, "finds no room")
	f.Settle()
	f.Rejected(full, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
	f.Network.Heal()
	transfer := f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(f.Others(leader)[0])})
	f.Until("a new leader", func() bool { return len(transfer.All()) > 0 })
	actortest.Only[*raftpb.LeadershipTransferred](f, transfer)
}
