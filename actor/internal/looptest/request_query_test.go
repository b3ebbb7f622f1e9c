package looptest_test

import (
	"fmt"
	"testing"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestQueryIsAnsweredByAnyMember(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	at := f.Apply(leader, "a", "b", "c")
	for id := node.ID(1); id <= 3; id++ {
		answer := actortest.Done[*raftpb.Answer](f, id, &raftpb.Query{})
		if actortest.Number(answer.Result) != 3 || answer.Index < at.Index {
			t.Errorf("member %d answered %v", id, answer)
		}
	}
}

func TestALinearizableQueryOfADeposedLeaderIsNotAnswered(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...)
	in, local := f.AskAsClient(leader, &raftpb.Query{}),
		f.AskAsClient(leader, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	f.Settle()
	f.NoReply(in)
	actortest.Only[*raftpb.Answer](f, local)
	f.Until("an answer", func() bool { return len(in.All()) > 0 })
	f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
}

func TestALocalQueryWaitsForItsIndex(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	at := f.Apply(leader, "a")
	follower := f.Others(leader)[0]
	in := f.Ask(follower,
		&raftpb.Query{Consistency: raftpb.Consistency_LOCAL, MinIndex: at.Index + 2})
	linearizable := f.Ask(leader, &raftpb.Query{MinIndex: at.Index + 2})
	f.Pass(3)
	f.Apply(leader, "b")
	f.NoReply(in)
	f.NoReply(linearizable)
	f.Apply(leader, "c")
	f.Pass(3)
	for _, in := range []*actortest.Inbox{in, linearizable} {
		if a := actortest.Only[*raftpb.Answer](f, in); actortest.Number(a.Result) != 3 ||
			a.Index != at.Index+2 {
			t.Errorf("got %v", a)
		}
	}
}

func TestAQueryThatTheMachineTurnsDown(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Machines[leader].OnQuery = func(payload []byte) error {
		return fmt.Errorf("no such key %q", payload)
	}
	in := f.Ask(leader, &raftpb.Query{Payload: []byte("k")})
	f.Pass(3)
	if r := f.Rejected(in, raftpb.Code_QUERY_FAILED,
		raftpb.Outcome_NOT_APPLIED); r.Detail != `no such key "k"` {
		t.Errorf("got %q", r.Detail)
	}
	f.Machines[leader].OnQuery = nil
	actortest.Done[*raftpb.Answer](f, leader, &raftpb.Query{})
}
