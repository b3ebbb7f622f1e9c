package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// The old leader gets no reply, and so keeps serving.
func TestThePredecessorIsAConflictWhileItSends(t *testing.T) {
	const old node.GroupID = 12345
	f, _ := actortest.NewGroup(t)
	for id := node.ID(1); id <= 3; id++ {
		f.Stop(id)
	}
	if err := node.Recover(f.Stores[1].Durable, 1, old.Successor(7)); err != nil {
		t.Fatal(err)
	}
	f.Spawn(1, new(actortest.Journal))
	f.Elect()
	for range 3 {
		deliver(f, &node.Heartbeat{From: 2, To: 1, Term: 1, Round: 1},
			func(h *node.Header) { h.Group = old })
		f.Pass(int(config.IdleHeartbeatInterval/actortest.Step) + 1)
		if problemOf(f, 1, raftpb.Problem_GROUP_CONFLICT) == nil {
			t.Fatal("got no conflict between two heartbeats of the old leader")
		}
	}
	f.Pass(int(predecessorSilenceMin / actortest.Step))
	if p := problemOf(f, 1, raftpb.Problem_GROUP_CONFLICT); p != nil {
		t.Errorf("got %v after the silence, want no conflict", p)
	}
}
