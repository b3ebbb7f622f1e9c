package raft

import (
	"slices"
	"testing"

	"example.com/raftactor/internal/raftstatus"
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

// expectOutvoted requires that exactly these members are outvoted, and that none has failed.
func (f *fixture) expectOutvoted(want ...ID) {
	f.Helper()
	if failed := events[*Failed](f); len(failed) > 0 {
		f.Fatalf("got %v, want no failure", failed)
	}
	for _, id := range f.others(0) {
		if s := f.status(id); raftstatus.IsOutvoted(s) != slices.Contains(want, id) {
			f.Fatalf("member %d: got %v, want the members %v outvoted", id, s.Problems, want)
		}
	}
}

// contradict sends a member another checksum for a block, from all other members.
func (f *fixture) contradict(id ID, last Index, program uint32) {
	changes := events[*MembershipChanged](f)
	group := changes[len(changes)-1].Configuration
	for _, m := range group.Members {
		if m.ID == id {
			continue
		}
		sum := &node.ResultChecksum{
			Group: group.Group, Incarnation: m.Incarnation, First: last - 9, Last: last,
			Checksum: 5, Program: program,
		}
		f.system.Root.Send(f.pids[id],
			&node.PeerEnvelope{Group: "g", From: m.ID, To: id, Checksum: sum})
		f.settle()
	}
}

func TestWithoutHashesOtherResultsOutvoteAMember(t *testing.T) {
	f := diverging(t, 1, 2, 3)
	leader := f.leader()
	for range 20 {
		f.propose(leader, "a")
		f.settle()
	}
	f.pass(2)
	f.expectOutvoted(2)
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

// TestResultsOfAnotherVersionOnlyDiffer: the first member that is upgraded keeps serving.
func TestResultsOfAnotherVersionOnlyDiffer(t *testing.T) {
	f := diverging(t, 1, 3, 4)
	for range 20 {
		f.propose(f.leader(), "a")
		f.settle()
	}
	f.contradict(1, 10, program()+1)
	f.expectOutvoted()
	f.contradict(1, 20, program())
	f.expectOutvoted(1)
}

func TestResultsCannotOutvoteAllMembers(t *testing.T) {
	f := diverging(t, 1, 3, 4)
	f.applyMany(f.leader(), 30)
	f.pass(5)
	for k, id := range f.others(0) {
		f.contradict(id, Index(10*(k+1)), program())
	}
	f.expectOutvoted(1, 3, 4)
	f.pass(400)
	f.apply(f.leader(), "a")
}

// TestAMemberThatWasContradictedIsContradictedAgain: when it starts again, and applies its log again.
func TestAMemberThatWasContradictedIsContradictedAgain(t *testing.T) {
	f := diverging(t, 1, 2, 3)
	for range 20 {
		f.propose(f.leader(), "a")
		f.settle()
	}
	f.pass(40)
	f.stop(2)
	f.spawn(2, &journal{entries: []Command{{Index: 1}}})
	f.pass(2)
	f.expectOutvoted(2)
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
