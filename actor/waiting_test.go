package raft

import (
	"strings"
	"testing"
	"time"

	"example.com/raftactor/node"
)

// expectInOrder waits for the replies to proposals, and wants ascending indices.
func (f *fixture) expectInOrder(asked ...*inbox) {
	f.Helper()
	last := uint64(0)
	for k, in := range asked {
		f.until("a reply", func() bool { return len(in.all()) > 0 })
		index := only[*Proposed](f, in).Index
		if index <= last {
			f.Fatalf("proposal %d has index %d, after %d", k, index, last)
		}
		last = index
	}
}

func TestRequestsWaitForTheFounding(t *testing.T) {
	for _, version := range []uint32{0, 2} {
		for _, id := range []ID{1, 2, 3} {
			f := newFixture(t, 1, 2, 3)
			f.configure = func(c *Config) { c.Version = version }
			f.spawn(id, &journal{})
			proposals := []*inbox{f.propose(id, "a"), f.propose(id, "b")}
			query, ready := f.ask(id, &Query{}), f.ask(id, &AwaitReady{})
			session, change := f.ask(id, &OpenSession{}), f.ask(id, promote(id))
			f.pass(40)
			proposals = append(proposals, f.propose(id, "c"))
			f.spawn(id%3+1, &journal{})
			f.spawn((id+1)%3+1, &journal{})
			f.expectInOrder(proposals...)
			f.pass(10)
			only[*Answer](f, query)
			only[*IsReady](f, ready)
			only[*SessionOpened](f, session)
			only[*MembersChanged](f, change)
		}
	}
}

func TestProposalsWaitForTheMachine(t *testing.T) {
	f := newFixture(t, 1)
	f.held[Name("g", 1)+"/applier"] = true
	f.spawnFounders()
	first, second := f.propose(1, "a"), f.askAsClient(1, &Propose{})
	f.pass(30)
	clear(f.held)
	f.expectInOrder(first, second)
}

func TestARequestWithoutALeaderTimesOutWithTheCause(t *testing.T) {
	f := newFixture(t, 1, 2)
	f.spawn(1, &journal{})
	for _, request := range []any{&Propose{TimeoutMs: 7000}, &Query{TimeoutMs: 7000}} {
		in := f.ask(1, request)
		f.pass(int(7 * time.Second / step))
		f.noReply(in)
		f.pass(2)
		r := f.rejected(in, Code_DEADLINE, Outcome_NOT_APPLIED)
		if !strings.Contains(r.Detail, "founders 2 (host-2)") {
			t.Errorf("got %q, want the missing founder", r.Detail)
		}
	}
}

func TestProposalsWaitForTheEndOfATransfer(t *testing.T) {
	for _, id := range []ID{1, 2, 3} {
		f, leader := newGroup(t)
		f.ask(leader, &TransferLeadership{Target: uint64(f.others(leader)[0])})
		var asked []*inbox
		for range 10 {
			f.run()
			asked = append(asked, f.propose(id, "a"))
			f.run()
			f.network.deliver()
		}
		f.expectInOrder(asked...)
	}
}

func TestAReturnedProposalIsNotAppliedAfterALaterOne(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if len(e.Forwards) == 3 {
			e.Forwards[0].Drop()
			e.Forwards[2].Drop()
		}
		return []*node.PeerEnvelope{e}
	}
	a, b, c := f.propose(follower, "a"), f.propose(follower, "b"), f.propose(follower, "c")
	f.expectInOrder(b, c)
	f.rejected(a, Code_UNREACHABLE, Outcome_NOT_APPLIED)
}

func TestALastingChangeHoldsNoProposalUp(t *testing.T) {
	f, leader := newGroup(t)
	f.pass(20)
	newer, usual := f.ask(leader, &Propose{Version: new(uint32(1))}), f.propose(leader, "a")
	f.settle()
	f.rejected(newer, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED)
	only[*Proposed](f, usual)
}
