package raft

import (
	"strings"
	"testing"
)

func TestOverloadedByPendingMax(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.PendingMax = 3 }
	f.spawnFounders()
	leader := f.elect()
	f.network.isolate(leader, f.others(leader)...)
	var asked []*inbox
	for range 5 {
		asked = append(asked, f.propose(leader, "x"))
	}
	f.settle()
	for _, in := range asked[:3] {
		f.noReply(in)
	}
	for _, in := range asked[3:] {
		if r := f.rejected(in, Code_OVERLOADED, Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
			t.Errorf("got %v, want a time to wait", r)
		}
	}
	f.network.heal()
	f.until("answers", func() bool { return len(asked[2].all()) > 0 })
	f.elect()
	f.apply(f.leader(), "there is room again")
}

func TestOverloadedByRequestsMax(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RequestsMax = 2 }
	f.spawnFounders()
	f.elect()
	var asked []*inbox
	for range 4 { // all of them before the actor's next turn
		asked = append(asked, f.propose(1, "x"))
	}
	for _, in := range asked[2:] {
		f.rejected(in, Code_OVERLOADED, Outcome_NOT_APPLIED)
	}
	f.settle()
	for _, in := range asked[:2] {
		only[*Proposed](f, in)
	}
}

func TestOverloadedByRequestBytesMax(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RequestBytesMax = 1000 }
	f.spawnFounders()
	f.elect()
	first := f.propose(1, strings.Repeat("x", 800))
	second := f.propose(1, strings.Repeat("y", 800))
	f.rejected(second, Code_OVERLOADED, Outcome_NOT_APPLIED)
	f.settle()
	only[*Proposed](f, first)
}

func TestOverloadedByUncommittedBytesMax(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.UncommittedBytesMax = 100 }
	f.spawnFounders()
	leader := f.elect()
	f.network.isolate(leader, f.others(leader)...)
	taken := f.propose(leader, strings.Repeat("x", 50))
	refused := f.propose(leader, strings.Repeat("y", 50))
	f.settle()
	f.noReply(taken)
	f.rejected(refused, Code_OVERLOADED, Outcome_NOT_APPLIED)
}

func TestTooLarge(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.CommandBytesMax = 10 }
	f.spawnFounders()
	f.elect()
	fits, tooLarge, after := f.propose(1, "0123456789"), f.propose(1, "0123456789a"), f.propose(1, "b")
	f.settle()
	only[*Proposed](f, fits)
	f.rejected(tooLarge, Code_TOO_LARGE, Outcome_NOT_APPLIED)
	only[*Proposed](f, after)
}

// What runs the group is taken even when as many proposals wait as may.
func TestAnOverloadedLeaderCanBeToldToHandOver(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.PendingMax = 1 }
	f.spawnFounders()
	leader := f.elect()
	f.network.isolate(leader, f.others(leader)...)
	f.propose(leader, "waits")
	full := f.propose(leader, "finds no room")
	f.settle()
	f.rejected(full, Code_OVERLOADED, Outcome_NOT_APPLIED)
	f.network.heal()
	transfer := f.ask(leader, &TransferLeadership{Target: uint64(f.others(leader)[0])})
	f.until("a new leader", func() bool { return len(transfer.all()) > 0 })
	only[*LeadershipTransferred](f, transfer)
}
