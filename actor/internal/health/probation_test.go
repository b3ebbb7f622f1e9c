package health

import (
	"testing"

	"example.com/raftactor/node"
)

func TestAProbationLastsTwiceTheLongestCalm(t *testing.T) {
	for name, c := range map[string]struct {
		faults []int64 // their times; an election timeout is 10
		want   int64
	}{
		"the first fault":           {[]int64{5000}, 100},
		"a stall that lasts":        {[]int64{0, 2, 4, 6}, 100},
		"a relapse just after":      {[]int64{0, 101}, 202},
		"a fault that returns":      {[]int64{0, 400, 800, 1200}, 800},
		"a short calm after a long": {[]int64{0, 400, 410}, 800},
		"a calm near the longest":   {[]int64{0, 6000}, 6400},
		"a calm beyond the longest": {[]int64{0, 400, 7000}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			p, follower := probation{electionTicks: 10}, &node.Status{}
			for _, at := range c.faults {
				p.update(at, follower, noFault)
				p.update(at, follower, outage)
			}
			last := c.faults[len(c.faults)-1]
			p.update(last+c.want-1, follower, noFault)
			if !p.isActive() {
				t.Errorf("it is over before %d ticks", c.want)
			}
			p.update(last+c.want, follower, noFault)
			if p.isActive() {
				t.Errorf("it lasts longer than %d ticks", c.want)
			}
		})
	}
}

func TestOnlyAStallAsTheLeaderRanksBelowAVoterThatNeverLeads(t *testing.T) {
	for name, c := range map[string]struct {
		role  node.Role
		fault fault
		want  node.Condition
	}{
		"a stalled leader":   {node.Leader, stall, node.ConditionSlow},
		"a stalled follower": {node.Follower, diskStall, node.ConditionReluctant},
		"a frozen leader":    {node.Leader, freeze, node.ConditionReluctant},
	} {
		p := probation{electionTicks: 10}
		p.update(0, &node.Status{Role: c.role}, c.fault)
		if got := p.condition(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAMemberTellsItsOwnOutageFromThatOfItsLeader(t *testing.T) {
	following := func(leader node.ID, term node.Term) node.Status {
		return node.Status{Leader: leader, Term: term}
	}
	leading := func(term node.Term, successor node.ID) node.Status {
		return node.Status{Role: node.Leader, Leader: 1, Term: term, TransferTarget: successor}
	}
	for name, c := range map[string]struct {
		before, after node.Status
		lostTicks     int64
		want          bool
	}{
		"the start":                      {node.Status{}, following(2, 1), 100, false},
		"a quick election":               {following(2, 1), following(3, 2), 9, false},
		"long without a leader":          {following(2, 1), following(3, 2), 10, true},
		"a long election, with its vote": {following(2, 1), node.Status{Leader: 3, Term: 3, Vote: 3}, 30, false},
		"the leader has stayed":          {following(2, 1), following(2, 1), 1, true},
		"it was deposed":                 {leading(1, node.None), following(2, 2), 1, true},
		"it has handed over":             {leading(1, 2), following(2, 2), 1, false},
		"it was elected once more":       {leading(1, node.None), leading(2, node.None), 100, false},
	} {
		t.Run(name, func(t *testing.T) {
			var contact leaderContact
			contact.update(0, &c.before, 10)
			contact.update(50, &node.Status{}, 10)
			if got := contact.update(50+c.lostTicks, &c.after, 10); got != c.want {
				t.Errorf("got an outage: %v, want %v", got, c.want)
			}
		})
	}
}
