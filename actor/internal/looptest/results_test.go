package looptest_test

import (
	"slices"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// diverging returns a group in which member 2 has applied a command that the others have not.
func diverging(t *testing.T, ids ...node.ID) *actortest.Fixture {
	f := actortest.NewFixture(t, ids...)
	f.Configure = func(c *config.Config) { c.ChecksumEntries = 10 }
	for _, id := range ids {
		journal := &actortest.Journal{}
		if id == 2 {
			journal.Entries = []machine.Command{{Index: 1}}
		}
		f.Spawn(id, journal)
	}
	f.Elect()
	return f
}

// expectOutvoted requires that exactly these members are outvoted, and that none has failed.
func expectOutvoted(f *actortest.Fixture, want ...node.ID) {
	f.Helper()
	if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
		f.Fatalf("got %v, want no failure", failed)
	}
	for _, id := range f.Others(0) {
		if s := f.Status(id); raftstatus.IsOutvoted(s) != slices.Contains(want, id) {
			f.Fatalf("member %d: got %v, want the members %v outvoted", id, s.Problems, want)
		}
	}
}

func TestWithoutHashesOtherResultsOnlyWarn(t *testing.T) {
	f := diverging(t, 1, 2, 3)
	leader := f.Leader()
	for range 20 {
		f.Propose(leader, "a")
		f.Settle()
	}
	f.Pass(400)
	expectOutvoted(f)
	for _, e := range actortest.Events[*event.Diverged](f) {
		if e.Member != 2 && e.Peer != 2 || e.First != 1 || e.Last != 10 {
			t.Errorf("got %+v, want the block from 1 to 10 and member 2", e)
		}
	}
	if got := f.Status(1).Problems; !slices.ContainsFunc(got, func(p *raftpb.Problem) bool {
		return p.Kind == raftpb.Problem_DIVERGED && p.Member == 2
	}) {
		t.Errorf("member 1 reports %v", got)
	}
}

// TestWithoutAMajorityBothSidesReportOtherResults: who is right cannot be told.
func TestWithoutAMajorityBothSidesReportOtherResults(t *testing.T) {
	f := diverging(t, 1, 2)
	leader := f.Leader()
	for range 20 {
		f.Propose(leader, "a")
		f.Settle()
	}
	f.Pass(2)
	if got := actortest.Events[*event.Failed](f); len(got) > 0 {
		t.Errorf("got %v, want no failure", got)
	}
	if got := actortest.Events[*event.Diverged](f); len(got) != 2 ||
		got[0].Member == got[1].Member {
		t.Errorf("got %v, want one event of each member", got)
	}
}

// TestChecksumsOfOthersDoNotCount: of another group of that name, of another storage, and of other blocks.
func TestChecksumsOfOthersDoNotCount(t *testing.T) {
	f := diverging(t, 1, 3)
	for range 20 {
		f.Propose(f.Leader(), "a")
		f.Settle()
	}
	r := f.Status(1)
	group := actortest.Events[*event.MembershipChanged](f)
	own := node.ResultChecksum{
		Group: group[len(group)-1].Configuration.Group, Incarnation: node.Incarnation(r.Members[1].Incarnation), First: 1, Last: 10, Checksum: 5,
	}
	deliver := func(change func(c *node.ResultChecksum)) int {
		c := own
		change(&c)
		f.System.Root.Send(f.PIDs[1], &node.PeerEnvelope{Group: "g", From: 3, To: 1, Checksum: &c})
		f.Settle()
		return len(actortest.Events[*event.Diverged](f))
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

// A correctedJournal has results that differ between members, and is compared by other bytes.
type correctedJournal struct{ *actortest.Journal }

func (correctedJournal) SetHooks(h *hooks.Machine) {
	h.ComparedResult = func() []byte { return []byte("plain") }
}

func TestMembersCompareTheBytesThatTheStateMachineNames(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.ChecksumEntries = 10 }
	for _, id := range []node.ID{1, 2, 3} {
		journal := &actortest.Journal{Entries: make([]machine.Command, id)}
		pid, err := spawn.RaftActor(f.Home(id).Root, f.Config(id),
			func() machine.Machine { return correctedJournal{journal} })
		if err != nil {
			t.Fatal(err)
		}
		f.PIDs[id], f.Machines[id] = pid, journal
	}
	f.Elect()
	for range 20 {
		f.Propose(f.Leader(), "a")
		f.Settle()
	}
	if got := actortest.Events[*event.Diverged](f); len(got) > 0 {
		t.Errorf("got %+v, want no event", got[0])
	}
}
