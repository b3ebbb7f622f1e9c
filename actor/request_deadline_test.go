package raft

import (
	"math"
	"testing"
	"time"
)

func TestDeadlines(t *testing.T) {
	f, leader := newGroup(t)
	f.network.isolate(leader, f.others(leader)...)
	propose := f.ask(leader, &Propose{TimeoutMs: 200})
	change := f.ask(leader, &ChangeMembers{Change: ChangeMembers_ADD, Id: 7, TimeoutMs: 200})
	query := f.ask(leader, &Query{TimeoutMs: 200})
	f.pass(3)
	for _, in := range []*inbox{propose, change, query} {
		f.noReply(in)
	}
	f.pass(3)
	f.rejected(propose, Code_DEADLINE, Outcome_UNKNOWN)
	f.rejected(change, Code_DEADLINE, Outcome_UNKNOWN)
	f.rejected(query, Code_DEADLINE, Outcome_NOT_APPLIED)

	// The command is applied all the same, and there is only one reply.
	f.network.heal()
	f.elect()
	only[*Rejected](f, propose)
}

// A process that was stopped for a while has missed ticks, and those who wait have waited for all of them.
func TestMissedTicksCountForDeadlines(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	in := f.ask(1, &Query{Consistency: Consistency_LOCAL, MinIndex: 1000})
	f.settle()
	f.clock.Jump(10 * time.Second)
	f.settle()
	f.rejected(in, Code_DEADLINE, Outcome_NOT_APPLIED)
}

// A timeout may be late by a tick, but never early.
func TestADeadlineIsNeverEarly(t *testing.T) {
	f, leader := newGroup(t)
	f.network.isolate(leader, f.others(leader)...)
	f.clock.Advance(step - time.Millisecond)
	f.settle()
	in := f.ask(leader, &Propose{TimeoutMs: 100})
	f.settle()
	f.clock.Advance(99 * time.Millisecond)
	f.settle()
	f.noReply(in)
	f.pass(2)
	f.rejected(in, Code_DEADLINE, Outcome_UNKNOWN)
}

func TestTheDefaultDeadlineIsOfTheConfig(t *testing.T) {
	for name, ms := range map[string]int64{"zero": 0, "negative": -1, "as negative as it gets": math.MinInt64} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1)
			f.configure = func(c *Config) { c.RequestTimeout = time.Second }
			f.spawnFounders()
			f.elect()
			in := f.ask(1, &Query{Consistency: Consistency_LOCAL, MinIndex: 1000, TimeoutMs: ms})
			f.pass(19)
			f.noReply(in)
			f.pass(3)
			f.rejected(in, Code_DEADLINE, Outcome_NOT_APPLIED)
		})
	}
}

func TestAHugeTimeoutIsLong(t *testing.T) {
	for _, ms := range []int64{math.MaxInt64, math.MaxInt64 / 1000, 1 << 45, 18446744073710, 18446744073810} {
		f := newFixture(t, 1)
		f.spawnFounders()
		f.elect()
		f.held[Name("g", 1)+"/applier"] = true
		in := f.ask(1, &Query{Consistency: Consistency_LOCAL, TimeoutMs: ms})
		f.settle()
		f.clock.Jump(time.Hour)
		f.settle()
		if len(in.all()) > 0 {
			t.Errorf("a request with a timeout of %d ms was given up within an hour: %v", ms, in.all())
		}
		clear(f.held)
	}
}
