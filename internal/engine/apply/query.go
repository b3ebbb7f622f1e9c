package apply

import (
	"errors"
	"slices"
	"time"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// serveQueries answers the queries whose index is applied.
func (a *applier) serveQueries() {
	a.queries = slices.DeleteFunc(a.queries, func(c *request.Request) bool {
		isReady := c.Index <= a.applied
		if isReady {
			a.serve(c)
		}
		return isReady
	})
}

func (a *applier) abandonQueries(m AbandonQueries) {
	a.queries = slices.DeleteFunc(a.queries, func(c *request.Request) bool {
		isLost := c.Index > m.Last
		if isLost {
			a.complete(c, request.Reply{Rejected: reject.ForNow(raftpb.Code_NOT_LEADER,
				raftpb.Outcome_NOT_APPLIED, "%s; ask another member", m.Reason)})
		}
		return isLost
	})
}

func (a *applier) serve(c *request.Request) {
	r := request.Reply{Index: a.applied}
	switch {
	case c.Kind == request.Ready:
		a.headStart.recordReady()
	case c.Answered.Load(): // it has timed out just now
	case c.Batch() != nil:
		a.serveBatch(c.Batch())
	case a.startSlowQuery(c):
		return
	default:
		r = a.answerQuery(c.Payload)
	}
	a.complete(c, r)
}

// batchWorkMax is the time after which the applier leaves the rest of a batch unanswered, so that
// the first callers get their results. The others then ask alone.
const batchWorkMax = 10 * time.Millisecond

// serveBatch answers the queries of a batch, up to one that needs more than a call of the machine.
func (a *applier) serveBatch(b *request.Batch) {
	querier, pager := a.machine.SlowQuerier, a.machine.Pager
	b.Replies = make([]request.Reply, 0, len(b.Payloads))
	start := stats.Now()
	for _, payload := range b.Payloads {
		needsMore := querier != nil && querier.IsSlow(payload) ||
			pager != nil && pager.IsPageRequest(payload)
		if needsMore || stats.Now()-start > batchWorkMax {
			return
		}
		b.Replies = append(b.Replies, a.answerQuery(payload))
	}
}

func (a *applier) answerQuery(payload []byte) request.Reply {
	result, rejected := a.query(func() ([]byte, error) { return a.machine.Query(payload) })
	return request.Reply{Index: a.applied, Result: result, Rejected: rejected}
}

// query queries the machine. An error or a panic fails this query only. It is safe for
// concurrent use.
func (a *applier) query(call func() ([]byte, error)) (result []byte, rejected *raftpb.Rejected) {
	err := CallMachine("Query", func() (err error) {
		result, err = call()
		return err
	})
	if err == nil {
		return result, nil
	}
	return nil, FailedQuery(a.Logger, err)
}

// FailedQuery returns the rejection of a query for an error of [CallMachine]. It logs a panic.
func FailedQuery(logger *async.Logger, err error) *raftpb.Rejected {
	var panicked *MachinePanic
	if errors.As(err, &panicked) {
		logger.Error("query panicked", "panic", panicked.value, "stack", panicked.Stack)
	}
	return reject.New(raftpb.Code_QUERY_FAILED, raftpb.Outcome_NOT_APPLIED, "%v", err)
}
