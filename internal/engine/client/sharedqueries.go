package client

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/share"
	"example.com/raftactor/internal/querybatch"
)

// A request costs the client and the raft actor more than most queries cost the state machine. So
// concurrent queries to a member in this actor system share one, as package share describes. The
// state machine still gets each query by itself.
//
// A shared request has one attempt. After any rejection, its callers make requests of their own,
// with all retries, and with the causes in their errors.

// sharedQueriesMax limits the queries of a request, and sharedBytesMax the payload of each.
const sharedQueriesMax, sharedBytesMax = 256, 1 << 10

type sharedQueries = share.Queue[[]byte, []request.Reply]

// mayShare reports whether a query may share a request. All concurrent queries must fit into the
// client's limits, so that none passes another that waits for room.
func (c *Client) mayShare(payload []byte) bool {
	callers, route := c.shared.Callers(), c.route.Load()
	fits := len(payload) <= sharedBytesMax && callers <= c.queries.countMax &&
		callers*sharedBytesMax <= c.queries.bytesMax
	return fits && route != nil && route.isLocal && c.kit == nil && c.worker.isRealTime &&
		querybatch.Len(payload) == 0
}

// queryShared returns the outcome of a query, unless it needs a request of its own.
func (c *Client) queryShared(
	ctx context.Context, payload []byte,
) (r machine.Result, isDone bool, err error) {
	replies, position, err := c.shared.Share(ctx, payload)
	if position >= len(replies) {
		return machine.Result{}, err != nil, err
	}
	reply := &replies[position]
	if reply.Rejected != nil {
		o := &clientRequest{first: request.Request{Kind: request.Query}}
		o.lastRejection.Store(reply.Rejected)
		return machine.Result{}, true, o.failure(nil)
	}
	return machine.Result{Index: reply.Index, Data: reply.Result}, true, nil
}

// sendShared returns the replies to the first queries, or to none.
func (c *Client) sendShared(
	ctx context.Context, payloads [][]byte, e *share.Explainer,
) []request.Reply {
	o := c.newQuery(ctx, Query{Shared: e})
	batch := &request.Batch{Responder: o, Payloads: payloads}
	for _, payload := range payloads {
		batch.PayloadBytes += len(payload)
	}
	o.first.Responder = batch
	if _, err := c.run(o, nil); err != nil {
		return nil
	}
	return batch.Replies
}
