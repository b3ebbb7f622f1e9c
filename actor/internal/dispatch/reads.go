package dispatch

import (
	"errors"
	"maps"
	"slices"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// queries tracks the linearizable queries until they get a read index. The raft actor owns it.
type queries struct {
	*core.Member
	retries  *waitingRequests
	rejecter *rejecter

	pending []*request.Request
	// waiting contains the batches that wait for a read index, keyed by the ID of their ReadIndex
	// event.
	waiting map[uint64]queryBatch
	id      uint64

	// timedID identifies the batch that is used to measure how long a ReadIndex takes, or is zero.
	// The measurement continues even if the batch expires.
	timedID uint64
	// timedStart is the tick at which the running measurement began. confirmationTicks is the
	// duration of the last measured ReadIndex.
	timedStart, confirmationTicks int64
}

type queryBatch struct {
	requests []*request.Request
	start    int64 // in ticks
}

// takeBatch moves the pending queries into a new batch, and returns the ID for the batch's
// ReadIndex event.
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

// takeConfirmed removes a batch whose read index is confirmed, and returns its queries. If the
// batch was being timed, takeConfirmed records how long the confirmation took.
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

// removeExpired removes the batches that began before the tick start, and returns their queries.
// They might otherwise wait in vain, for example if this member's messages do not reach the leader.
// removeExpired also drops the answered queries from the remaining batches.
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

// readFailed handles a failed ReadIndex. It holds the batch's queries for a retry, or rejects them.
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

// expire retries or rejects the queries whose read index the leader has not confirmed in time. The
// time limit grows with the duration of the last measured confirmation. Otherwise every retry would
// expire, too, while confirmations are merely slow.
func (q *queries) expire() {
	const timeoutsMin, timeoutsMax = 4, 32
	timeout := q.ElectionTicks()
	start := q.Clock - min(max(2*q.confirmationTicks, timeoutsMin*timeout), timeoutsMax*timeout)
	for _, c := range q.removeExpired(start) {
		q.retries.holdOrReject(c, reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED,
			"the leader has not confirmed the read to this member; ask another member"))
	}
}
