package apply

import (
	"errors"
	"slices"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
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
		a.serveBatch(c)
	case a.startSlowQuery(c):
		return
	default:
		r = a.answerQuery(c.Payload)
	}
	a.complete(c, r)
}

// serveBatch answers the queries of a batch in order, each as soon as it has run. It skips slow
// queries and requests for pages, which need more than a call of Query. Their callers then make
// their own requests.
func (a *applier) serveBatch(c *request.Request) {
	querier, pager := a.machine.SlowQuerier, a.machine.Pager
	for q := c.Batch().Next(); q != nil && !c.Answered.Load(); q = c.Batch().Next() {
		needsMore := querier != nil && querier.IsSlow(q.Payload) ||
			pager != nil && pager.IsPageRequest(q.Payload)
		runs := !needsMore && !q.IsAbandoned.Load()
		if runs {
			q.Reply = a.answerQuery(q.Payload)
		}
		if a.IsOutvoted.Load() { // complete rejects this query and the remaining ones
			return
		}
		c.FinishNext(runs)
		if a.batchedLeft > 0 { // zero if the batch had to wait: it was counted then
			a.batchedLeft--
			a.FinishedCount.Add(1)
		}
	}
}

func (a *applier) answerQuery(payload []byte) request.Reply {
	result, rejected := a.query(func() ([]byte, error) { return a.machine.Query(payload) })
	return request.Reply{Index: a.applied, Result: result, Rejected: rejected}
}

// query calls a query function of the state machine. An error or a panic fails this query only. It
// is safe for concurrent use.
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
	if panicked, ok := errors.AsType[*MachinePanic](err); ok {
		logger.Error("query panicked", "panic", panicked.value, "stack", panicked.Stack)
	}
	return reject.New(raftpb.Code_QUERY_FAILED, raftpb.Outcome_NOT_APPLIED, "%v", err)
}
