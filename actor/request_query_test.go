package raft

import (
	"fmt"
	"testing"
)

func TestQueryIsAnsweredByAnyMember(t *testing.T) {
	f, leader := newGroup(t)
	at := f.apply(leader, "a", "b", "c")
	for id := ID(1); id <= 3; id++ {
		answer := done[*Answer](f, id, &Query{})
		if number(answer.Result) != 3 || answer.Index < at.Index {
			t.Errorf("member %d answered %v", id, answer)
		}
	}
}

func TestALinearizableQueryOfADeposedLeaderIsNotAnswered(t *testing.T) {
	f, leader := newGroup(t)
	f.network.isolate(leader, f.others(leader)...)
	in, local := f.askAsClient(leader, &Query{}), f.askAsClient(leader, &Query{Consistency: Consistency_LOCAL})
	f.settle()
	f.noReply(in)
	only[*Answer](f, local)
	f.until("an answer", func() bool { return len(in.all()) > 0 })
	f.rejected(in, Code_NOT_LEADER, Outcome_NOT_APPLIED)
}

func TestALocalQueryWaitsForItsIndex(t *testing.T) {
	f, leader := newGroup(t)
	at := f.apply(leader, "a")
	follower := f.others(leader)[0]
	in := f.ask(follower, &Query{Consistency: Consistency_LOCAL, MinIndex: at.Index + 2})
	linearizable := f.ask(leader, &Query{MinIndex: at.Index + 2})
	f.pass(3)
	f.apply(leader, "b")
	f.noReply(in)
	f.noReply(linearizable)
	f.apply(leader, "c")
	f.pass(3)
	for _, in := range []*inbox{in, linearizable} {
		if a := only[*Answer](f, in); number(a.Result) != 3 || a.Index != at.Index+2 {
			t.Errorf("got %v", a)
		}
	}
}

func TestAQueryThatTheMachineTurnsDown(t *testing.T) {
	f, leader := newGroup(t)
	f.machines[leader].onQuery = func(payload []byte) error { return fmt.Errorf("no such key %q", payload) }
	in := f.ask(leader, &Query{Payload: []byte("k")})
	f.pass(3)
	if r := f.rejected(in, Code_QUERY_FAILED, Outcome_NOT_APPLIED); r.Detail != `no such key "k"` {
		t.Errorf("got %q", r.Detail)
	}
	f.machines[leader].onQuery = nil
	done[*Answer](f, leader, &Query{})
}
