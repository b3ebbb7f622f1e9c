package member

import (
	"testing"
	"time"

	raft "example.com/raftactor/actor"
)

// groupAt returns the status of a group whose members have these addresses, by ID. All have the
// incarnation 6.
func groupAt(addresses map[uint64]string) *raft.Status {
	s := &raft.Status{GroupId: 9}
	for id, address := range addresses {
		s.Members = append(s.Members, &raft.MemberInfo{Id: id, Address: address, Incarnation: 6})
	}
	return s
}

func TestTheStandingOfAStranger(t *testing.T) {
	founder := optionsOf(Config{Address: "here", Join: "here", Founders: []raft.Member{
		{ID: 1, Address: "here"}, {ID: 2, Address: "b"}, {ID: 3, Address: "c"},
	}})
	joiner := optionsOf(Config{Address: "here", Join: "b"})
	named := groupAt(map[uint64]string{1: "here", 2: "b", 7: "x"})
	unnamed := groupAt(map[uint64]string{1: "here", 7: "x"})
	mixed := groupAt(map[uint64]string{1: "here", 2: "b", 3: "x"})
	added := &raft.Status{Members: []*raft.MemberInfo{{Id: 1, Address: "here"}}}
	one, both := []*raft.Status{{Id: 2}, nil}, []*raft.Status{{Id: 2}, {Id: 3}}
	const long = time.Minute
	for name, c := range map[string]struct {
		options  options
		evidence evidence
		want     standing
	}{
		"has a contact":           {founder, evidence{stranger: named}, accepted},
		"has a founder elsewhere": {founder, evidence{stranger: mixed, waited: long}, foreign},
		"has removed the member":  {founder, evidence{stranger: groupAt(nil)}, foreign},
		"does not answer yet":     {founder, evidence{}, undecided},
		"never answers":           {founder, evidence{waited: long}, ambiguous},
		"contacts may be slow":    {founder, evidence{stranger: unnamed}, undecided},
		"contacts are gone":       {founder, evidence{stranger: unnamed, waited: long}, accepted},
		"contacts have answered": {
			founder, evidence{stranger: unnamed, waited: long, hasAnswered: true}, foreign,
		},
		"one founder waits": {
			founder, evidence{stranger: unnamed, waited: long, contacts: one}, accepted,
		},
		"all founders wait": {
			founder, evidence{stranger: unnamed, waited: long, contacts: both}, ambiguous,
		},
		"has added the joiner":    {joiner, evidence{stranger: added, waited: long}, accepted},
		"expects another storage": {joiner, evidence{stranger: unnamed, waited: long}, foreign},
	} {
		c.evidence.own = &raft.Status{Id: 1, Incarnation: 7}
		if got := c.options.classify(c.evidence); got != c.want {
			t.Errorf("%s: got the standing %v, want %v", name, got, c.want)
		}
	}
}

func TestTheBestOfSeveralGroupsAtTheContacts(t *testing.T) {
	o := options{founders: []raft.Member{{ID: 2, Address: "b"}}}
	moved := groupAt(map[uint64]string{2: "x"})
	moved.Leader = 2
	superseded := &raft.Status{GroupId: 5}
	superseded.Problems = []*raft.Problem{{Kind: raft.Problem_SUPERSEDED}}
	for name, c := range map[string]struct{ worse, better *raft.Status }{
		"superseded":        {superseded, &raft.Status{GroupId: 3}},
		"founder elsewhere": {moved, &raft.Status{GroupId: 3}},
		"no leader":         {&raft.Status{GroupId: 5}, &raft.Status{GroupId: 3, Leader: 1}},
		"not chosen before": {&raft.Status{GroupId: 3}, &raft.Status{GroupId: 5}},
	} {
		if got := o.best([]*raft.Status{c.worse, c.better}, 5); got != c.better {
			t.Errorf("%s: got %v, want %v", name, got, c.better)
		}
	}
}
