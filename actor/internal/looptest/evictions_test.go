package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A padder is a journal with results of a certain size.
type padder struct {
	*actortest.Journal
	resultBytes int
}

func (p padder) Apply(c machine.Command) ([]byte, error) {
	_, err := p.Journal.Apply(c)
	return make([]byte, p.resultBytes), err
}

func TestAReplayWithOtherResultsAppliesTheSameCommands(t *testing.T) {
	for name, c := range map[string]struct{ before, after, want int }{
		"larger":  {before: 1, after: 400, want: 8},
		"smaller": {before: 400, after: 1, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			f, first, second := actortest.NewFixture(t, 1), new(actortest.Journal),
				new(actortest.Journal)
			f.Configure = func(c *config.Config) { c.SessionBytesMax = 1000 }
			spawnWith(f, 1, func() machine.Machine { return padder{first, c.before} })
			session := f.OpenSession(f.Elect())
			for sequence := range uint64(8) {
				f.Ask(1, actortest.InSession(session, sequence+1, 1, "x"))
				f.Pass(1)
			}
			f.Stop(1)
			spawnWith(f, 1, func() machine.Machine { return padder{second, c.after} })
			f.Elect()
			f.Pass(2)
			if len(first.All()) != c.want || len(second.All()) != c.want {
				t.Errorf("got %v, and in the replay %v, want %d commands",
					actortest.Texts(first.All()),
					actortest.Texts(second.All()), c.want)
			}
		})
	}
}

func TestTheLeaderEvictsWithOneEntry(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.SessionBytesMax = 1000 }
	for id := range node.ID(3) {
		spawnWith(f, id+1, func() machine.Machine { return &echo{} })
	}
	leader, text := f.Elect(), strings.Repeat("x", 600)
	older, newer := f.OpenSession(leader),
		actortest.Done[*raftpb.SessionOpened](f, leader, &raftpb.OpenSession{})
	if newer.BytesMax != 1000 {
		t.Errorf("the client learns the limit %d, want 1000", newer.BytesMax)
	}
	actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(older, 1, 1, text))
	before := actortest.Done[*raftpb.Proposed](f, leader,
		actortest.InSession(newer.Session, 1, 1, text)).Index
	f.Pass(5)
	after := actortest.Done[*raftpb.Proposed](f, leader,
		actortest.InSession(newer.Session, 2, 2, text)).Index
	if got := after - before - 1; got != 1 {
		t.Errorf("the leader has appended %d entries, want 1", got)
	}
	in := f.Ask(leader, actortest.InSession(older, 2, 2, "late"))
	f.Pass(2)
	f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
}
