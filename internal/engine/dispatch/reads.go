package dispatch

import (
	"errors"
	"maps"
	"slices"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// queries are the queries that need a read index. Owned by the raft actor.
type queries struct {
	*core.Member
	retries  *waitingRequests
	rejecter *rejecter

	pending []*request.Request
	// waiting are the batches for which the node determines a read index, by the ID of the
	// ReadIndex.
	waiting map[uint64]queryBatch
	id      uint64

	// timedID is the batch whose confirmation is being timed since timedStart, or zero. The timing
	// goes on if the batch expires. confirmationTicks is the last result.
	timedID                       uint64
	timedStart, confirmationTicks int64
}

type queryBatch struct {
	requests []*request.Request
	start    int64 // in ticks
}

// takeBatch assigns an ID to the pending queries.
func (q *queries) takeBatch(clock int64) (id uint64) {
	if q.waiting == nil {
		q.waiting = map[uint64]queryBatch{}
	}
	q.id++
	q.waiting[q.id], q.pending = queryBatch{q.pending, clock}, nil
	if q.timedID == 0 {
		q.timedID, q.timedStart = q.id, clock
	}
	return q.id
}

// takeConfirmed is takeAnswered for a batch that has got its read index.
func (q *queries) takeConfirmed(id uint64) []*request.Request {
	if id == q.timedID {
		q.timedID, q.confirmationTicks = 0, q.Clock-q.timedStart
	}
	return q.takeAnswered(id)
}

// takeAnswered removes a batch, and returns its queries.
func (q *queries) takeAnswered(id uint64) []*request.Request {
	batch := q.waiting[id]
	delete(q.waiting, id)
	return batch.requests
}

// removeExpired removes the answered queries. It returns those that have waited since before start:
// the leader may not receive this member's messages.
func (q *queries) removeExpired(start int64) (unconfirmed []*request.Request) {
	for id, batch := range q.waiting {
		if batch.start < start {
			unconfirmed = append(unconfirmed, q.takeAnswered(id)...)
			continue
		}
		batch.requests = slices.DeleteFunc(batch.requests,
			func(c *request.Request) bool { return c.Answered.Load() })
		q.waiting[id] = batch
	}
	maps.DeleteFunc(q.waiting, func(_ uint64, b queryBatch) bool { return len(b.requests) == 0 })
	return unconfirmed
}

// readFailed rejects linearizable queries, or holds them until there is a leader.
func (q *queries) readFailed(a *node.ReadFailed) {
	if a.ID == q.timedID {
		q.timedID, q.confirmationTicks = 0, 0
	}
	requests := q.takeAnswered(a.ID)
	if errors.Is(a.Err, node.ErrNotLeader) && q.Clock < q.retries.leaderWaitEnd {
		q.retries.hold(requests...)
		return
	}
	for _, c := range requests {
		q.retries.holdOrReject(c, q.rejecter.rejection(a.Err))
	}
}

// expire gives up the batches that the leader has not confirmed in time. If confirmations are only
// slow, it waits longer, because each further attempt would expire, too.
func (q *queries) expire() {
	const timeoutsMin, timeoutsMax = 4, 32
	timeout := q.ElectionTicks()
	start := q.Clock - min(max(2*q.confirmationTicks, timeoutsMin*timeout), timeoutsMax*timeout)
	for _, c := range q.removeExpired(start) {
		q.retries.holdOrReject(c, reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED,
			"the leader has not confirmed the read to this member; ask another member"))
	}
}
