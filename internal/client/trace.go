package client

import (
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A requestTrace is a request that runs within a trace.
type requestTrace struct {
	// span receives the events. Unless isOwn is true, it belongs to a larger operation, or is nil.
	span  *tracing.Request
	isOwn bool
	// leader is the last leader that the client knew when the request began.
	leader *knownLeader
}

// beginTrace returns nil for a request outside of a trace. It changes the request's context.
func (c *Client) beginTrace(o *clientRequest) *requestTrace {
	if !tracing.IsTraced(o.Context) || len(c.members) == 0 {
		return nil
	}
	t := &requestTrace{leader: c.leaders.last.Load()}
	if operation := o.operation(); operation != "" {
		o.Context, t.span = tracing.Begin(o.Context, operation, actorname.GroupOf(c.members[0]), "")
	}
	if t.isOwn = t.span != nil; !t.isOwn {
		t.span = tracing.Of(o.Context)
	}
	c.followLeaderChanges()
	return t
}

// operation returns "" for a request that gets no span of its own.
func (o *clientRequest) operation() tracing.Operation {
	switch {
	case o.first.Kind == request.Propose:
		return tracing.Propose
	case o.first.Kind != request.Query:
		return ""
	case o.first.AllowStale:
		return tracing.QueryLocal
	}
	return tracing.Query
}

// end adds the leader changes since the start of the request to its span, and ends the span if it
// is the request's own.
func (t *requestTrace) end(r machine.Result, err error) {
	for l := t.leader.next.Load(); l != nil; l = l.next.Load() {
		if l.isNew {
			t.span.RecordLeader(l.since, l.term, l.id)
		}
	}
	if t.isOwn {
		t.span.End(r.Index, err)
	}
}

// endBefore returns a callback that ends the trace, and then calls done.
func (t *requestTrace) endBefore(done func(machine.Result, error)) func(machine.Result, error) {
	return func(r machine.Result, err error) {
		t.end(r, err)
		done(r, err)
	}
}

// A tracedRetry is an event for the span of a request.
type tracedRetry struct {
	span  *tracing.Request
	cause raftpb.Code
}

// traceRetry keeps a retry for the span of its request. The opening of a session has no span, so
// its retries are recorded for the commands that wait for it.
func (w *clientWorker) traceRetry(o *clientRequest, cause raftpb.Code) {
	if !w.client.isTraced.Load() {
		return
	}
	delayed := []*clientRequest{o}
	if l := &w.client.commands; o == w.sessionRequest {
		delayed = l.matching(l.lacksSession)
	}
	for _, o := range delayed {
		w.retries = append(w.retries, tracedRetry{tracing.Of(o.Context), cause})
	}
}

// recordRetries passes the retries of this turn to their spans. That calls the application's
// tracer, so the caller must not hold the mutex.
func (w *clientWorker) recordRetries() {
	for _, r := range w.retries {
		r.span.RecordRetry(r.cause)
	}
	w.retries = nil
}

// A leaderHistory lists the leaders of which a client has learned. It is a linked list, of which
// the client references only the last element. A traced request references the leader at its start,
// and through it all later leaders, so a leader change need not visit the requests. It is safe for
// concurrent use.
type leaderHistory struct {
	mu   sync.Mutex // guards changes
	last atomic.Pointer[knownLeader]
}

// A knownLeader is one element of a leaderHistory. It is immutable, except for next. id is zero if
// only the term is known.
type knownLeader struct {
	term  node.Term
	id    node.ID
	since time.Time
	// isNew is false for the first leader that a client finds, which may have led for a long time.
	isNew bool
	next  atomic.Pointer[knownLeader]
}

// record records that a term has a leader. isElected reports that it has just been elected.
func (h *leaderHistory) record(term node.Term, id node.ID, isElected bool) {
	if term <= h.last.Load().term {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if former := h.last.Load(); term > former.term {
		leader := &knownLeader{
			term: term, id: id, since: time.Now(), isNew: isElected || former.term != 0,
		}
		former.next.Store(leader)
		h.last.Store(leader)
	}
}
