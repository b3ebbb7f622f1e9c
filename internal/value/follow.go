package value

import (
	"context"
	"errors"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/tracing"
)

var errLeft = errors.New("the caller has left its loop")

// Follow yields the commands after a cursor. It returns nil when yield has returned false.
func (v *Value) Follow(ctx context.Context, text string, yield func(Record) bool) error {
	after, err := parseCursor(text)
	if err != nil {
		return v.followError(err)
	}
	hasLeft := false
	to := &subscriber{definition: v.definition, deliver: func(r Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if hasLeft = !yield(r); hasLeft {
			return errLeft
		}
		return nil
	}}
	if err = v.run(tracing.Without(ctx), v.source.subscribeAfter(to, after)); hasLeft {
		return nil
	}
	return v.followError(err)
}

// GetWithCursor is Get, and also returns the cursor of the state that the query has seen. If the
// group is replaced between its two requests, the cursor names the earlier group, so a subscription
// from it ends with a gap.
func (q *Query) GetWithCursor(
	ctx context.Context, v *Value, argument any,
) (_ raft.Result, cursor string, _ error) {
	c, err := q.newCall(v.encoding, argument)
	if err != nil {
		return raft.Result{}, "", q.failure(err)
	}
	at, err := v.source.present(ctx)
	if err != nil {
		return raft.Result{}, "", q.failure(err)
	}
	reply, err := q.getLocal(ctx, v, c, at.index)
	if err != nil {
		return raft.Result{}, "", err
	}
	at.index = reply.Index
	return reply, at.String(), nil
}
