package raftactor

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/reenter"
)

// AskRead is [Value.Read] for actors. It returns at once, and see is called as by [Value.Ask]: with
// the state, or with nil and an error. The rules of Read apply to see: no command is applied on
// this member until it returns. A [Value.Subscribe] in see begins with the first command after this
// state.
func (v *Value[S, C, R]) AskRead(ctx actor.Context, see func(*S, error)) {
	timeout, cancel := context.WithTimeout(reenter.Of(ctx).Life(), v.states.askTimeout)
	finish := v.seeLater(ctx, firstStateWait, see)
	go func() {
		defer cancel()
		finish(v.catchUp(timeout))
	}()
}

// firstStateWait is the time for which an actor waits for a command that is being applied. After
// it, the actor continues with its messages until that command has ended. Its next try waits
// longer, so that a series of slow commands cannot starve it.
const firstStateWait = 10 * time.Millisecond

// seeLater returns a function that has see called in a later turn of the actor. That turn waits for
// the state for a limited time. The state is not held until the turn begins: a busy actor would
// hold up the member.
func (v *Value[S, C, R]) seeLater(
	ctx actor.Context, wait time.Duration, see func(*S, error),
) (finish func(stateCopy[S], error)) {
	return reenter.Callback(ctx, func() {}, func(fetched stateCopy[S], err error) {
		if err != nil {
			see(nil, err)
			return
		}
		held := v.hold(fetched)
		defer close(held.released)
		if held.await(wait) != nil {
			limit := v.states.askTimeout
			again := v.seeLater(ctx, limit, see)
			go func() { again(fetched, held.await(limit)) }()
			return
		}
		defer v.reading.Set(reenter.Of(ctx), &fetched)()
		see(held.state, held.err)
	})
}

// A heldState is the state, which another goroutine locks for reading until released is closed.
type heldState[S any] struct {
	ready, released chan struct{}
	// One of state and err is set when ready is closed.
	state *S
	err   error
}

func (v *Value[S, C, R]) hold(fetched stateCopy[S]) *heldState[S] {
	h := &heldState[S]{ready: make(chan struct{}), released: make(chan struct{})}
	go func() {
		err := v.show(context.Background(), fetched, func(state *S) {
			h.state = state
			close(h.ready)
			<-h.released
		})
		if err != nil {
			h.err = err
			close(h.ready)
		}
	}()
	return h
}

// await waits until h is ready, or returns an error.
func (h *heldState[S]) await(limit time.Duration) error {
	select {
	case <-h.ready:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("raftactor: reading: %w: apply or another read has held the state for "+
			"%v: %w", raft.ErrNotApplied, limit, context.DeadlineExceeded)
	}
}
