package raft

import (
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/node"
)

// diverging returns a group in which member 2 has applied a command that the others have not.
func diverging(t *testing.T, ids ...ID) *fixture {
	f := newFixture(t, ids...)
	f.configure = func(c *Config) { c.checksumEntries = 10 }
	for _, id := range ids {
		machine := &journal{}
		if id == 2 {
			machine.entries = []Command{{Index: 1}}
		}
		f.spawn(id, machine)
	}
	f.elect()
	return f
}

// TestAMemberWithOtherResultsThanTheMajorityFails: and the others go on, and report it.
func TestAMemberWithOtherResultsThanTheMajorityFails(t *testing.T) {
	f := diverging(t, 1, 2, 3)
	leader := f.leader()
	for range 20 {
		f.propose(leader, "a")
		f.settle()
	}
	f.pass(2)
	failed := events[*Failed](f)
	if len(failed) != 1 || failed[0].Member != 2 || !strings.Contains(failed[0].Err.Error(), "differ from those of 2 of 3 voters") {
		t.Fatalf("got %v, want that member 2 has failed", failed)
	}
	for _, e := range events[*Diverged](f) {
		if e.Member != 2 && e.Peer != 2 || e.First != 1 || e.Last != 10 {
			t.Errorf("got %+v, want the block from 1 to 10 and member 2", e)
		}
	}
	if got := f.status(1).Problems; !slices.ContainsFunc(got, func(p *Problem) bool {
		return p.Kind == Problem_DIVERGED && p.Member == 2
	}) {
		t.Errorf("member 1 reports %v", got)
	}
}

// TestWithoutAMajorityBothSidesReportOtherResults: who is right cannot be told.
func TestWithoutAMajorityBothSidesReportOtherResults(t *testing.T) {
	f := diverging(t, 1, 2)
	leader := f.leader()
	for range 20 {
		f.propose(leader, "a")
		f.settle()
	}
	f.pass(2)
	if got := events[*Failed](f); len(got) > 0 {
		t.Errorf("got %v, want no failure", got)
	}
	if got := events[*Diverged](f); len(got) != 2 || got[0].Member == got[1].Member {
		t.Errorf("got %v, want one event of each member", got)
	}
}

// TestResultsOfAnotherVersionOnlyDiffer: the first member that is upgraded must not fail.
func TestResultsOfAnotherVersionOnlyDiffer(t *testing.T) {
	f := diverging(t, 1, 3, 4)
	for range 20 {
		f.propose(f.leader(), "a")
		f.settle()
	}
	groups := events[*MembershipChanged](f)
	group := groups[len(groups)-1].Configuration
	for i, version := range []uint32{program() + 1, program()} {
		last := Index(10 * (i + 1))
		failed := len(events[*Failed](f))
		for _, m := range group.Members[1:] {
			f.system.Root.Send(f.pids[1], &node.PeerEnvelope{Group: "g", From: m.ID, To: 1, Checksum: &node.ResultChecksum{
				Group: group.Group, Incarnation: m.Incarnation, First: last - 9, Last: last, Checksum: 5, Program: version,
			}})
			f.settle()
		}
		if fails := len(events[*Failed](f)) > failed; fails != (version == program()) {
			t.Errorf("the member fails: %v; the others run the same program: %v", fails, version == program())
		}
	}
}

// TestAMemberThatWasContradictedIsContradictedAgain: when it starts again, and applies its log again.
func TestAMemberThatWasContradictedIsContradictedAgain(t *testing.T) {
	f := diverging(t, 1, 2, 3)
	for range 20 {
		f.propose(f.leader(), "a")
		f.settle()
	}
	f.pass(40)
	delete(f.pids, 2)
	f.spawn(2, &journal{entries: []Command{{Index: 1}}})
	f.pass(2)
	if got := len(events[*Failed](f)); got != 2 {
		t.Errorf("member 2 has failed %d times, want 2", got)
	}
}

// TestChecksumsOfOthersDoNotCount: of another group of that name, of another storage, and of other blocks.
func TestChecksumsOfOthersDoNotCount(t *testing.T) {
	f := diverging(t, 1, 3)
	for range 20 {
		f.propose(f.leader(), "a")
		f.settle()
	}
	r := f.status(1)
	group := events[*MembershipChanged](f)
	own := node.ResultChecksum{
		Group: group[len(group)-1].Configuration.Group, Incarnation: node.Incarnation(r.Members[1].Incarnation), First: 1, Last: 10, Checksum: 5,
	}
	deliver := func(change func(c *node.ResultChecksum)) int {
		c := own
		change(&c)
		f.system.Root.Send(f.pids[1], &node.PeerEnvelope{Group: "g", From: 3, To: 1, Checksum: &c})
		f.settle()
		return len(events[*Diverged](f))
	}
	for name, change := range map[string]func(c *node.ResultChecksum){
		"another group":        func(c *node.ResultChecksum) { c.Group++ },
		"another storage":      func(c *node.ResultChecksum) { c.Incarnation++ },
		"another block length": func(c *node.ResultChecksum) { c.First++ },
	} {
		if deliver(change) != 0 {
			t.Errorf("%s: a difference was reported", name)
		}
	}
	if deliver(func(*node.ResultChecksum) {}) == 0 {
		t.Error("a real difference was not reported")
	}
}
