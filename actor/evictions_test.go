package raft

import (
	"strings"
	"testing"
)

// A padder is a journal with results of a certain size.
type padder struct {
	*journal
	resultBytes int
}

func (p padder) Apply(c Command) ([]byte, error) {
	_, err := p.journal.Apply(c)
	return make([]byte, p.resultBytes), err
}

func TestAReplayWithOtherResultsAppliesTheSameCommands(t *testing.T) {
	for name, c := range map[string]struct{ before, after, want int }{
		"larger":  {before: 1, after: 400, want: 8},
		"smaller": {before: 400, after: 1, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			f, first, second := newFixture(t, 1), new(journal), new(journal)
			f.configure = func(c *Config) { c.SessionBytesMax = 1000 }
			f.spawnWith(1, func() Machine { return padder{first, c.before} })
			session := f.openSession(f.elect())
			for sequence := range uint64(8) {
				f.ask(1, inSession(session, sequence+1, 1, "x"))
				f.pass(1)
			}
			f.stop(1)
			f.spawnWith(1, func() Machine { return padder{second, c.after} })
			f.elect()
			f.pass(2)
			if len(first.all()) != c.want || len(second.all()) != c.want {
				t.Errorf("got %v, and in the replay %v, want %d commands", texts(first.all()),
					texts(second.all()), c.want)
			}
		})
	}
}

func TestTheLeaderEvictsWithOneEntry(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.SessionBytesMax = 1000 }
	for id := range ID(3) {
		f.spawnWith(id+1, func() Machine { return &echo{} })
	}
	leader, text := f.elect(), strings.Repeat("x", 600)
	older, newer := f.openSession(leader), done[*SessionOpened](f, leader, &OpenSession{})
	if newer.BytesMax != 1000 {
		t.Errorf("the client learns the limit %d, want 1000", newer.BytesMax)
	}
	done[*Proposed](f, leader, inSession(older, 1, 1, text))
	before := done[*Proposed](f, leader, inSession(newer.Session, 1, 1, text)).Index
	f.pass(5)
	after := done[*Proposed](f, leader, inSession(newer.Session, 2, 2, text)).Index
	if got := after - before - 1; got != 1 {
		t.Errorf("the leader has appended %d entries, want 1", got)
	}
	in := f.ask(leader, inSession(older, 2, 2, "late"))
	f.pass(2)
	f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
}
