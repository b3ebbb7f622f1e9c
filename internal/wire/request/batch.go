package request

import "sync/atomic"

// A Batch carries the concurrent queries of a client in one request to a member in the same actor
// system. It is that request's [Responder]. Only the queries that have not run yet count towards
// the member's limits.
type Batch struct {
	// Responder gets the reply to the request, which has no result.
	Responder

	queries []*BatchedQuery
	// payloadBytes is the total size of the payloads.
	payloadBytes int
	// finished counts the queries that the applier has run or skipped, and finishedBytes is the size
	// with which they counted towards the limits. Written by the applier.
	finished, finishedBytes atomic.Int64
	// notified counts the queries whose Done has received its value. It can differ from finished,
	// because the request may end, for example with its member, while the applier is running a
	// query.
	notified atomic.Int64
}

// A BatchedQuery is one query of a [Batch].
type BatchedQuery struct {
	Payload []byte
	// IsAbandoned is true if the caller has stopped waiting, so the query need not run.
	IsAbandoned atomic.Bool
	// Done is a channel with a buffer of one, and receives exactly one value. If the value is true,
	// Reply is set, and the caller may reuse the query. If it is false, the query was not answered,
	// and needs a request of its own.
	Done  chan bool
	Reply Reply
}

// NewBatch returns a batch that keeps the slice.
func NewBatch(r Responder, queries []*BatchedQuery) *Batch {
	b := &Batch{Responder: r, queries: queries}
	for _, q := range queries {
		b.payloadBytes += len(q.Payload)
	}
	return b
}

// Len returns the number of all queries.
func (b *Batch) Len() int { return len(b.queries) }

// PayloadBytes returns the size of all payloads.
func (b *Batch) PayloadBytes() int { return b.payloadBytes }

// Next returns the next query to run, or nil.
func (b *Batch) Next() *BatchedQuery {
	if k := int(b.finished.Load()); k < len(b.queries) {
		return b.queries[k]
	}
	return nil
}

// End sends false to the Done of each query that has not been notified yet. The client calls it
// once, when the request has ended.
func (b *Batch) End() {
	for _, q := range b.queries[b.notified.Swap(int64(len(b.queries))):] {
		q.Done <- false
	}
}

// Batch returns the queries that the request carries, or nil.
func (c *Request) Batch() *Batch {
	b, _ := c.Responder.(*Batch)
	return b
}

// FinishNext finishes the next query in the request's batch: it stops counting the query, and sends
// hasReply to its Done. The applier calls it.
func (c *Request) FinishNext(hasReply bool) {
	b := c.Batch()
	q := b.Next()
	bytes := int64(BytesMin + len(q.Payload))
	finished := b.finished.Add(1)
	b.finishedBytes.Add(bytes)
	if u := c.usage.Load(); u != nil { // first, because the notified caller may query again at once
		u.Requests.Add(-1)
		u.Bytes.Add(-bytes)
	}
	if !b.notified.CompareAndSwap(finished-1, finished) {
		return
	}
	if q.Reply.Rejected != nil && c.member != nil {
		c.member.RecordRejected(q.Reply.Rejected.Code)
	}
	q.Done <- hasReply
}
