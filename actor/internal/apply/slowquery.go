package apply

import (
	"cmp"
	"context"
	"time"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

const (
	// slowQueriesMax and slowQueryBytesMax limit the slow queries that run outside the applier.
	// These do not count as pending requests, or watchers would use up the limit for reads.
	slowQueriesMax    = 1 << 16
	slowQueryBytesMax = 64 << 20
	// slowQueryMax caps the timeout of a slow query, which may run for three quarters of its
	// timeout. It equals a client's retryTimeoutMin: after that time, the client asks the next
	// member, which may be unhealthy.
	slowQueryMax = 2 * time.Second
)

var exited = reject.New(raftpb.Code_QUERY_FAILED, raftpb.Outcome_NOT_APPLIED, "%v", async.ErrGoexit)

// slowQueries are the queries that run on goroutines of their own.
type slowQueries struct {
	usage request.Usage
	// running ends with the applier. It is nil before the first query.
	running context.Context
	cancel  context.CancelFunc
}

func (s *slowQueries) stop() {
	if s.running != nil {
		s.cancel()
	}
}

// startSlowQuery starts a slow query on its own goroutine, which replies later. It returns false if
// the query is not slow.
func (a *applier) startSlowQuery(c *request.Request) bool {
	querier := a.machine.SlowQuerier
	if querier == nil || !querier.IsSlow(c.Payload) {
		return false
	}
	s, r := &a.slow, request.Reply{Index: a.applied}
	if !s.usage.HasRoom(c.Bytes(), slowQueriesMax, slowQueryBytesMax) {
		a.complete(c, request.Reply{Rejected: reject.Overloaded("too many watchers")})
		return true
	}
	var answer func(context.Context) ([]byte, error)
	if _, r.Rejected = a.query(func() ([]byte, error) {
		answer = querier.StartQuery(c.Payload, a.applied)
		return nil, nil
	}); r.Rejected != nil {
		a.complete(c, r)
		return true
	}
	c.Release()
	s.usage.Add(c)
	if s.running == nil {
		s.running, s.cancel = context.WithCancel(context.Background())
	}
	limit := min(cmp.Or(c.Timeout, slowQueryMax), slowQueryMax) * 3 / 4
	ctx, cancel := context.WithTimeout(s.running, limit)
	go func() {
		defer cancel()
		defer func() { a.complete(c, r) }()
		r.Rejected = exited
		r.Result, r.Rejected = a.query(func() ([]byte, error) { return answer(ctx) })
		if ctx.Err() != nil { // the watcher will ask again: let a simulation skip idle time
			persystem.IdleGate(a.System).Hold()
		}
	}()
	return true
}
