package value

import (
	"context"
	"fmt"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/internal/value/state"
)

// A view is a state that includes at least the commands up to its Index. It is a struct and not an
// interface, so that a read's callback does not escape to the heap.
type view struct {
	stateCopy
	// live is the state of the member in this process, or nil. If it is set, it is used instead of
	// the copy.
	live *state.Guard
	// liveIndex is the index of live in a local read, and otherwise nil.
	liveIndex *atomic.Uint64
}

// show calls see with the state. If it returns an error, see was not called.
func (v view) show(ctx context.Context, see func(state any)) error {
	if v.live == nil {
		see(v.state)
		return nil
	}
	switch err := v.live.ReadWithin(ctx, see); err {
	case nil:
		return nil
	case ctx.Err():
		return fmt.Errorf("raftactor: waiting for apply or a snapshot: %w: %w", raft.ErrNotApplied,
			err)
	default:
		return fmt.Errorf("%w: the member has failed: %w", raft.ErrNotApplied, err)
	}
}

// tryShow calls see with the state and returns true, unless show would have to wait, or would fail.
func (v *view) tryShow(see func(state any)) bool {
	if v.live == nil {
		see(v.state)
		return true
	}
	return v.live.TryRead(see)
}

// Read calls see with a state that includes all acknowledged commands.
func (v *Value) Read(ctx context.Context, see func(state any)) (err error) {
	var present view
	ctx, span := tracing.Begin(ctx, tracing.Read, v.group.Name(), "")
	defer func() { span.End(present.Index, err) }()
	if present, err = v.source.catchUp(ctx); err != nil {
		return err
	}
	return present.show(ctx, see)
}
