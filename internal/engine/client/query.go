package client

import (
	"bytes"
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/querybatch"
	"example.com/raftactor/node"
)

// Query implements raft.Client.Query.
func (c *Client) Query(ctx context.Context, payload []byte) (machine.Result, error) {
	payload = bytes.Clone(payload)
	defer c.shared.Exit()
	if c.shared.Enter(ctx) && c.mayShare(ctx, payload) {
		if r, isDone, err := c.queryShared(ctx, payload); isDone {
			return r, err
		}
	}
	return c.run(c.newQuery(ctx, payload), nil)
}

// newQuery returns the request for a linearizable query, which keeps the payload.
func (c *Client) newQuery(ctx context.Context, payload []byte) *clientRequest {
	o := &clientRequest{
		first: request.Request{Kind: request.Query}, inflight: &c.queries, ctx: ctx,
		payload: payload,
	}
	if shared := hooks.SharedRequestOf(ctx); shared != nil {
		shared.Explain.Store(new(o.failure))
	}
	c.expectOrigin(ctx)
	return o
}

// QueryLocal implements raft.Client.QueryLocal.
func (c *Client) QueryLocal(
	ctx context.Context, payload []byte, minIndex node.Index,
) (machine.Result, error) {
	c.expectOrigin(ctx)
	return c.run(&clientRequest{
		first:    request.Request{Kind: request.Query, AllowStale: true, MinIndex: minIndex},
		inflight: &c.queries, ctx: ctx, payload: bytes.Clone(payload),
	}, nil)
}

// expectOrigin records the group that a query is going to name, if its caller wants to know.
func (c *Client) expectOrigin(ctx context.Context) {
	if origin := hooks.OriginOf(ctx); origin != nil {
		origin.Group = c.groupID.Load()
	}
}

// recordOrigin records the member that has answered a query, if its caller wants to know.
func (o *clientRequest) recordOrigin(attempt *request.Request, late *lateAttempt) {
	origin := hooks.OriginOf(o.ctx)
	if origin == nil {
		return
	}
	for late != nil && late.request != attempt {
		late = late.earlier
	}
	var to *destination
	if late != nil {
		to = late.to
	} else {
		to = o.to
	}
	c := o.inflight.client
	origin.System, origin.Closed, origin.Member = c.system, c.closed, to.pid
	if to.isLocal || origin.Group != c.groupID.Load() { // the attempt has named none, or another
		origin.Group = 0
	}
}

// calls returns the number of the program's calls that a request carries.
func (o *clientRequest) calls() int {
	if o.first.Kind != request.Query {
		return 1
	}
	if b := o.first.Batch(); b != nil {
		return len(b.Payloads)
	}
	return max(querybatch.Len(o.payload), 1)
}
