package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func reportEviction(f *actortest.Fixture, id node.ID, index, term uint64) {
	due := &apply.EvictionDue{Index: node.Index(index), Term: node.Term(term), SessionsMax: 1}
	f.System.Root.Send(f.PIDs[id], due)
	f.Settle()
}

// A second entry for one excess would evict the sessions that clients have opened since the first.
func TestAnOutdatedReportEvictsNothing(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	before := f.Status(leader)
	for _, c := range []struct {
		name       string
		term, want uint64
	}{
		{"a report of an earlier term", before.Term - 1, 0},
		{"a current report", before.Term, 1},
		{"a report from before the entry", before.Term, 1},
	} {
		reportEviction(f, leader, before.LastIndex, c.term)
		f.Pass(2)
		if got := f.Status(leader).LastIndex - before.LastIndex; got != c.want {
			t.Fatalf("after %s: got %d entries, want %d", c.name, got, c.want)
		}
	}
}

func TestAnOverloadedLeaderEvictsWhenItHasRoom(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.UncommittedBytesMax = 100 }
	f.SpawnFounders()
	leader := f.Elect()
	session := f.OpenSession(leader)
	before := f.Status(leader)
	f.Network.Isolate(leader, f.Others(leader)...)
	f.Propose(leader, strings.Repeat("x", 100))
	f.Settle()
	reportEviction(f, leader, before.LastIndex, before.Term)
	f.Network.Heal()
	f.Pass(40)
	in := f.Ask(leader, actortest.InSession(session, 1, 1, "late"))
	f.Pass(2)
	f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
}
