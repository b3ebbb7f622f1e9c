package value

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/tracing"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/reenter"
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

// askContext returns the context for an actor's read. It continues the trace of the actor's current
// message.
func askContext(ctx actor.Context, deadline time.Time) (context.Context, context.CancelFunc) {
	traced := tracing.WithMessage(reenter.Of(ctx).Life(), ctx)
	if hooks.KitOf(ctx.ActorSystem()) != nil {
		traced = persystem.WithCaller(traced, persystem.ReadingActor)
	}
	return context.WithDeadline(traced, deadline)
}

// AskRead is Read for actors. It returns at once, and see is called in a later turn: with the
// state, or with nil and an error.
func (v *Value) AskRead(ctx actor.Context, see func(state any, err error)) {
	timeout, cancel := askContext(ctx, time.Now().Add(v.cfg.AskTimeout))
	timeout, span := tracing.Begin(timeout, tracing.Read, v.group.Name(), "")
	finish := v.seeLater(ctx, firstStateWait, see)
	go func() {
		defer cancel()
		present, err := view{}, async.ErrGoexit // the error if the codec calls Goexit
		defer func() { finish(present, err) }()
		defer func() { span.End(present.Index, err) }()
		present, err = v.source.withGroup(timeout, func() (view, error) {
			return v.source.catchUp(timeout)
		})
	}()
}

// firstStateWait is how long an actor's turn waits for the state's lock while a command is being
// applied. After that, the actor handles other messages until the command has finished. Its next
// attempt waits longer, so that a series of slow commands cannot starve it.
const firstStateWait = 10 * time.Millisecond

// seeLater returns a function that schedules see for a later turn of the actor. That turn waits for
// the state's lock for at most wait. The lock is not taken before the turn begins, because a busy
// actor would then block the member.
func (v *Value) seeLater(
	ctx actor.Context, wait time.Duration, see func(any, error),
) (finish func(view, error)) {
	return reenter.Callback(ctx, func(present view, err error) {
		if err != nil {
			see(nil, err)
			return
		}
		held := present.hold()
		defer close(held.released)
		if held.await(wait) != nil {
			limit := v.cfg.AskTimeout
			again := v.seeLater(ctx, limit, see)
			go func() { again(present, held.await(limit)) }()
			return
		}
		defer v.reading.Set(reenter.Of(ctx), &present)()
		see(held.state, held.err)
	})
}

// A heldState is a read lock on the state. A helper goroutine takes the lock, and holds it until
// released is closed.
type heldState struct {
	ready, released chan struct{}
	// One of state and err is set when ready is closed.
	state any
	err   error
}

func (v view) hold() *heldState {
	h := &heldState{ready: make(chan struct{}), released: make(chan struct{})}
	go func() {
		err := v.show(context.Background(), func(state any) {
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

// await waits until h is ready, and returns an error if that takes longer than limit.
func (h *heldState) await(limit time.Duration) error {
	select {
	case <-h.ready:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("raftactor: reading: %w: apply or another read has held the state for "+
			"%v: %w", raft.ErrNotApplied, limit, context.DeadlineExceeded)
	}
}
