package raft

import (
	"strings"
	"testing"

	"example.com/raftactor/actor/internal/apply"
)

func (f *fixture) reportEviction(id ID, index, term uint64) {
	due := &apply.EvictionDue{Index: Index(index), Term: Term(term), SessionsMax: 1}
	f.system.Root.Send(f.pids[id], due)
	f.settle()
}

// A second entry for one excess would evict the sessions that clients have opened since the first.
func TestAnOutdatedReportEvictsNothing(t *testing.T) {
	f, leader := newGroup(t)
	before := f.status(leader)
	for _, c := range []struct {
		name       string
		term, want uint64
	}{
		{"a report of an earlier term", before.Term - 1, 0},
		{"a current report", before.Term, 1},
		{"a report from before the entry", before.Term, 1},
	} {
		f.reportEviction(leader, before.LastIndex, c.term)
		f.pass(2)
		if got := f.status(leader).LastIndex - before.LastIndex; got != c.want {
			t.Fatalf("after %s: got %d entries, want %d", c.name, got, c.want)
		}
	}
}

func TestAnOverloadedLeaderEvictsWhenItHasRoom(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.UncommittedBytesMax = 100 }
	f.spawnFounders()
	leader := f.elect()
	session := f.openSession(leader)
	before := f.status(leader)
	f.network.isolate(leader, f.others(leader)...)
	f.propose(leader, strings.Repeat("x", 100))
	f.settle()
	f.reportEviction(leader, before.LastIndex, before.Term)
	f.network.heal()
	f.pass(40)
	in := f.ask(leader, inSession(session, 1, 1, "late"))
	f.pass(2)
	f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
}
