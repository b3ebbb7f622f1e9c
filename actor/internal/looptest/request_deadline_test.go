package looptest_test

import (
	"math"
	"testing"
	"time"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
)

func TestDeadlines(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...)
	propose := f.Ask(leader, &raftpb.Propose{TimeoutMs: 200})
	change := f.Ask(leader,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 7, TimeoutMs: 200})
	query := f.Ask(leader, &raftpb.Query{TimeoutMs: 200})
	f.Pass(3)
	for _, in := range []*actortest.Inbox{propose, change, query} {
		f.NoReply(in)
	}
	f.Pass(3)
	f.Rejected(propose, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	f.Rejected(change, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	f.Rejected(query, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)

	// The command is applied all the same, and there is only one reply.
	f.Network.Heal()
	f.Elect()
	actortest.Only[*raftpb.Rejected](f, propose)
}

// A process that was stopped for a while has missed ticks, and those who wait have waited for all of them.
func TestMissedTicksCountForDeadlines(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	in := f.Ask(1, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL, MinIndex: 1000})
	f.Settle()
	f.Clock.Jump(10 * time.Second)
	f.Settle()
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
}

// A timeout may be late by a tick, but never early.
func TestADeadlineIsNeverEarly(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...)
	f.Clock.Advance(actortest.Step - time.Millisecond)
	f.Settle()
	in := f.Ask(leader, &raftpb.Propose{TimeoutMs: 100})
	f.Settle()
	f.Clock.Advance(99 * time.Millisecond)
	f.Settle()
	f.NoReply(in)
	f.Pass(2)
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
}

func TestTheDefaultDeadlineIsOfTheConfig(t *testing.T) {
	for name, ms := range map[string]int64{"zero": 0, "negative": -1, "as negative as it gets": math.MinInt64} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1)
			f.Configure = func(c *config.Config) { c.RequestTimeout = time.Second }
			f.SpawnFounders()
			f.Elect()
			in := f.Ask(1,
				&raftpb.Query{Consistency: raftpb.Consistency_LOCAL, MinIndex: 1000, TimeoutMs: ms})
			f.Pass(19)
			f.NoReply(in)
			f.Pass(3)
			f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
		})
	}
}

func TestAHugeTimeoutIsLong(t *testing.T) {
	for _, ms := range []int64{math.MaxInt64, math.MaxInt64 / 1000, 1 << 45, 18446744073710, 18446744073810} {
		f := actortest.NewFixture(t, 1)
		f.SpawnFounders()
		f.Elect()
		f.Held[actorname.MemberName("g", 1)+"/applier"] = true
		in := f.Ask(1, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL, TimeoutMs: ms})
		f.Settle()
		f.Clock.Jump(time.Hour)
		f.Settle()
		if len(in.All()) > 0 {
			t.Errorf("a request with a timeout of %d ms was given up within an hour: %v", ms,
				in.All())
		}
		clear(f.Held)
	}
}
