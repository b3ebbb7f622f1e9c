package raftactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/reenter"
)

// A Leadership is the time in which a member leads, as the actor of [Value.WhileLeading] gets it.
// Its commands have the type C, and results of type R. They are fenced: each is applied before any
// command of a later leader, or never. All methods are safe for concurrent use.
type Leadership[C, R any] struct {
	fence      *member.Fence
	encode     func(C) ([]byte, error)
	decode     func(raft.Result) (R, error)
	starts     *gate
	askTimeout time.Duration
}

// WhileLeading keeps an actor alive whenever this member leads. Call it in each process, and the
// group has one such actor. It is spawned when the member has applied all commands of earlier
// leaders, and stopped when the leadership ends. A leader that is cut off notices that late, so its
// actor may overlap with the next one: write through the [Leadership].
//
// After a panic, the actor restarts. If it stops during the leadership, props is called again after
// a pause of up to a second. stop and Close end the Leadership at once, and do not wait for the
// actor. A value of [Connect] never leads, and returns an error.
func (v *Value[S, C, R]) WhileLeading(
	props func(*Leadership[C, R]) *actor.Props,
) (stop func(), err error) {
	return whileLeading(&v.handle, props, Leadership[C, R]{
		encode: v.encode, starts: &v.starts, askTimeout: v.states.askTimeout,
		decode: func(reply raft.Result) (R, error) {
			return decodeResult[R](v.machine.encoding, reply.Data, reply.Detail)
		},
	})
}

// WhileLeading is [Value.WhileLeading] for the program's own machine.
func (m *Member) WhileLeading(
	props func(*Leadership[[]byte, raft.Result]) *actor.Props,
) (stop func(), err error) {
	return whileLeading(&m.handle, props, Leadership[[]byte, raft.Result]{
		encode: func(command []byte) ([]byte, error) { return command, nil },
		decode: func(reply raft.Result) (raft.Result, error) { return reply, nil },
		starts: new(gate), askTimeout: m.askTimeout,
	})
}

// whileLeading gives each actor a copy of the template, with its fence.
func whileLeading[C, R any](
	h *handle, props func(*Leadership[C, R]) *actor.Props, template Leadership[C, R],
) (stop func(), err error) {
	switch m := h.member; {
	case props == nil:
		err = errors.New("props is nil")
	case m == nil:
		err = errors.New("a value of Connect never leads: use Open")
	case m.Running().Err() != nil:
		err = raft.ErrStopped
	default:
		return m.WhileLeading(func(f *member.Fence) *actor.Props {
			l := template
			l.fence = f
			return props(&l)
		}), nil
	}
	return nil, fmt.Errorf("raftactor: WhileLeading of %q: %w", h.Name(), err)
}

// Token returns the leader's term. Each later leadership of the group has a higher one, so another
// system can reject a predecessor by it. A recovered or restored group continues from the term of
// its data, which may be lower than the last token of the old group.
func (l *Leadership[C, R]) Token() uint64 { return uint64(l.fence.Term()) }

// Context returns a context that ends with the leadership.
func (l *Leadership[C, R]) Context() context.Context { return l.fence.Context() }

// Propose is [Value.Propose] with a fence. If the end of the leadership has kept the command from
// being applied, the error matches [raft.ErrFenced] and [raft.ErrNotApplied]. After
// [raft.ErrUnknown], the state with which the next leader's actor starts shows the outcome. Without
// a deadline in ctx, a command in the log times out after Options.Limits.RequestTimeout.
func (l *Leadership[C, R]) Propose(ctx context.Context, command C) (result R, err error) {
	encoded, err := l.encode(command)
	if err != nil {
		return result, fmt.Errorf("raftactor: proposing: %w: %w", raft.ErrNotApplied, err)
	}
	l.starts.wait(ctx)
	reply, err := l.fence.Propose(ctx, encoded)
	if err != nil {
		return result, err
	}
	return l.decode(reply)
}

// Ask is [Value.Ask] with the fence of [Leadership.Propose].
func (l *Leadership[C, R]) Ask(ctx actor.Context, command C, done func(R, error)) {
	timeout, cancel := context.WithTimeout(context.Background(), l.askTimeout)
	finish := reenter.Callback(ctx, cancel, func(reply raft.Result, err error) {
		switch {
		case done == nil:
		case err != nil:
			done(*new(R), err)
		default:
			done(l.decode(reply))
		}
	})
	encoded, err := l.encode(command)
	if err != nil {
		finish(raft.Result{}, fmt.Errorf("raftactor: proposing: %w: %w", raft.ErrNotApplied, err))
		return
	}
	l.starts.after(timeout, func() { l.fence.ProposeAsync(timeout, encoded, finish) })
}
