package looptest_test

import (
	"errors"
	"fmt"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

type ignoredReply struct{}

func (ignoredReply) OnReply(*request.Request, request.Reply) {}

func sendBatch(f *actortest.Fixture, id node.ID, queries int) {
	var all []*request.BatchedQuery
	for range queries {
		all = append(all, &request.BatchedQuery{Done: make(chan bool, 1)})
	}
	batch := request.NewBatch(ignoredReply{}, all)
	f.System.Root.Send(f.PIDs[id], &request.Request{Kind: request.Query, Responder: batch})
	f.Settle()
}

func TestTheFailedQueriesOfABatchAreCounted(t *testing.T) {
	f, c, leader := newMeteredGroup(t)
	f.Machines[leader].OnQuery = func([]byte) error { return errors.New("by the test") }
	sendBatch(f, leader, 3)
	c.expect(t, "raftactor.rejections",
		map[string]int64{fmt.Sprintf("code=QUERY_FAILED member=%d", leader): 3})
}

// Each query of the batch comes again, and counts if it is rejected then.
func TestABatchThatDoesNotFitCountsAsNoRejection(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.PendingMax = 10 }
	f.SpawnFounders()
	sendBatch(f, f.Elect(), 11)
	if got := f.Status(1).Queues.RequestsRejected; got != 0 {
		t.Errorf("got %d rejected requests at an idle member, want 0", got)
	}
}
