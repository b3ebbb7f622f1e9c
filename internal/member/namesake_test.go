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
	whole := groupAt(map[uint64]string{1: "here", 2: "b", 3: "c", 7: "x"})
	unnamed := groupAt(map[uint64]string{1: "here", 7: "x"})
	mixed := groupAt(map[uint64]string{1: "here", 2: "b", 3: "x"})
	added := &raft.Status{Members: []*raft.MemberInfo{{Id: 1, Address: "here"}}}
	second, third := map[raft.ID]bool{2: true}, map[raft.ID]bool{3: true}
	later := optionsOf(Config{Address: "here", Founders: []raft.Member{
		{ID: 1, Address: "here"}, {ID: 2, Address: "b"}, {ID: 8, Address: "c"},
	}})
	const long = time.Minute
	for name, c := range map[string]struct {
		options  options
		evidence evidence
		want     standing
	}{
		"has all founders":        {founder, evidence{stranger: whole, waiting: second}, accepted},
		"lacks a founder":         {founder, evidence{stranger: named}, undecided},
		"is older than a founder": {later, evidence{stranger: named, waited: long}, ambiguous},
		"has a founder elsewhere": {founder, evidence{stranger: mixed, waited: long}, foreign},
		"has removed the member":  {founder, evidence{stranger: groupAt(nil)}, foreign},
		"does not answer yet":     {founder, evidence{}, undecided},
		"never answers":           {founder, evidence{waited: long}, ambiguous},
		"contacts may be slow":    {founder, evidence{stranger: unnamed}, undecided},
		"contacts are gone":       {founder, evidence{stranger: unnamed, waited: long}, accepted},
		"contacts have answered": {
			founder, evidence{stranger: unnamed, waited: long, hasAnswered: true}, foreign,
		},
		"a founder waits inside": {
			founder, evidence{stranger: named, waited: long, waiting: second}, accepted,
		},
		"a founder waits outside": {
			founder, evidence{stranger: named, waited: long, waiting: third}, ambiguous,
		},
		"a founder has moved": {
			founder, evidence{stranger: mixed, hasSameFounding: true}, undecided,
		},
		"its old address stays silent": {
			founder, evidence{stranger: mixed, hasSameFounding: true, waited: long}, accepted,
		},
		"its old address has a new founder": {
			founder,
			evidence{stranger: mixed, hasSameFounding: true, waited: long, waiting: third},
			ambiguous,
		},
		"has the joiner's contact": {joiner, evidence{stranger: named}, accepted},
		"lacks one of its contacts": {
			optionsOf(Config{Address: "here", Join: "b,c"}), evidence{stranger: named}, foreign,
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

func TestAFounderThatHasLeftWaitsForNoGroup(t *testing.T) {
	left := &raft.Status{Problems: []*raft.Problem{{Kind: raft.Problem_REMOVED}}}
	if isWaiting(left) || isWaiting(nil) || !isWaiting(&raft.Status{}) {
		t.Error("want only a running, empty member to wait")
	}
}
