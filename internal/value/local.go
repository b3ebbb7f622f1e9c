package value

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client/share"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/member"
)

// local implements [source] for a value with a member in this process. It reads the state directly
// from the state machine.
type local struct {
	member  *member.Member
	machine *Machine
	// others reads from the other members, which may have commands that this state machine lacks.
	others *reader
	// reads shares the request that waits until the member has caught up. The reply is the member's
	// index.
	reads share.Queue[struct{}, *ask, raft.Index]
	// localAsks sends nothing, because its asks need no request. They share only a goroutine.
	localAsks share.Queue[struct{}, *ask, struct{}]
	// hasCaughtUp is true once the member has applied the commands from before its start.
	hasCaughtUp atomic.Bool
	isProbing   atomic.Bool
}

func newLocal(own *member.Member, m *Machine, others *reader) *local {
	l := &local{member: own, machine: m, others: others}
	l.reads.Send, l.reads.Deliver = l.sendReady, l.deliverIndex
	l.reads.Intercept, l.reads.IsEager = own.Client().InterceptSharedRead, true
	l.localAsks.Deliver, l.localAsks.IsEager = l.deliverLive, true
	return l
}

// probe lets the member detect a function that hangs while it holds the state's lock. Reads,
// watchers and alarms bypass the goroutine that applies commands, so the member would otherwise not
// notice until the next command. probe sends a query that makes this goroutine wait for the lock.
func (l *local) probe() {
	if l.isProbing.CompareAndSwap(false, true) {
		defer l.isProbing.Store(false)
		_, _ = l.member.Client().QueryLocal(l.member.Running(), []byte(requestProbe), 0)
	}
}

// check accepts all commands, because the member in this process checks them with the same program.
func (*local) check([]byte) error { return nil }

func (l *local) catchUp(ctx context.Context) (view, error) {
	present, err := l.ready(ctx)
	if err == nil {
		l.hasCaughtUp.Store(true)
	}
	return present, err
}

// ready waits until the member has applied all acknowledged commands.
func (l *local) ready(ctx context.Context) (view, error) {
	err := l.checkState()
	if err != nil {
		return view{}, fmt.Errorf("raftactor: reading: %w", err)
	}
	var index raft.Index
	defer l.reads.Exit()
	if l.reads.Enter(ctx) {
		index, _, err = l.reads.Share(ctx, struct{}{})
	}
	if index == 0 && err == nil {
		index, err = l.member.Ready(ctx)
	}
	if err != nil {
		return view{}, l.member.Explain(err)
	}
	return l.viewAt(index), nil
}

func (l *local) sendReady(r *share.Request, _ []struct{}) raft.Index {
	index, _ := l.member.ReadyShared(r)
	return index
}

// viewAt returns the member's state, which has reached an index.
func (l *local) viewAt(index raft.Index) view {
	return view{Index: index, live: l.machine.state}
}

// checkState fails a read at once if the member has diverged from its quorum. The member would
// reject the request anyway, but the client would retry it until its context ends.
func (l *local) checkState() error {
	if err := l.member.CheckState(); err != nil {
		return fmt.Errorf("%w: %w", raft.ErrNotApplied, err)
	}
	return nil
}

func (l *local) answer(ctx context.Context, c *call) ([]byte, error) {
	if err := c.decode(); err != nil { // an invalid argument needs no leader
		return nil, err
	}
	present, err := l.ready(ctx)
	if err != nil {
		return nil, err
	}
	return c.answer(func(see func(state any)) error { return present.show(ctx, see) })
}

func (l *local) watch(ctx context.Context, c *call, yield func([]byte) bool) error {
	return l.whileBelonging(ctx, func(ctx context.Context) error {
		return l.yieldAnswers(ctx, c, yield)
	})
}

// explainEnd completes the error with which a stream has ended. After a deletion, the error matches
// both ErrClosed and ErrDeleted, whichever the stream has noticed first. If the client was closed
// because the member has failed, the error includes that failure.
func (l *local) explainEnd(err error) error {
	isClosed, isDeleted := errors.Is(err, raft.ErrClosed), errors.Is(err, group.ErrDeleted)
	failure := l.member.Err()
	switch {
	case isDeleted && !isClosed:
		return fmt.Errorf("%w (%w)", err, raft.ErrClosed)
	case isClosed && !isDeleted && errors.Is(failure, group.ErrDeleted):
		return fmt.Errorf("%w (%w)", err, group.ErrDeleted)
	case isClosed && failure != nil && !errors.Is(err, failure):
		return fmt.Errorf("%w, because the member has failed: %w", err, failure)
	}
	return err
}

// whileReachable calls ask. If the member's client cannot fail over to other members, the call is
// canceled when the member is removed.
func (l *local) whileReachable(ctx context.Context, ask func(context.Context) error) error {
	if l.member.CanAskOthers() {
		return ask(ctx)
	}
	return l.whileBelonging(ctx, ask)
}

// whileCorrect runs a stream, and cancels it if the member is found to have diverged from its
// quorum. The stream's copy of the state may have come from that member, and this process's apply
// function may be the cause.
func (l *local) whileCorrect(ctx context.Context, stream func(context.Context) error) error {
	if err := l.member.CheckState(); err != nil {
		return err
	}
	running, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(l.member.Belonging(), func() {
		if err := l.member.CheckState(); err != nil {
			cancel(err)
		}
	})()
	err := stream(running)
	if err != nil && ctx.Err() == nil && running.Err() != nil {
		return context.Cause(running)
	}
	return err
}

// whileBelonging runs a stream, and cancels it when the member stops serving streams, for example
// after its removal. It then returns the cause.
func (l *local) whileBelonging(ctx context.Context, stream func(context.Context) error) error {
	belonging := l.member.Belonging()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(belonging, cancel)()
	switch err := stream(running); {
	case err == nil:
		return nil
	case ctx.Err() != nil || belonging.Err() == nil || !errors.Is(err, context.Canceled):
		return err
	case l.member.Running().Err() != nil:
		return errors.Join(raft.ErrClosed, l.member.Err())
	}
	return context.Cause(belonging)
}

func (l *local) yieldAnswers(ctx context.Context, c *call, yield func([]byte) bool) error {
	if _, err := l.ready(ctx); err != nil {
		return err
	}
	watcher := l.machine.state.NewWatcher()
	defer watcher.Close()
	read := func(see func(state any)) error { return watcher.ReadWithin(ctx, see) }
	for last, isFirst := uint64(0), true; ; isFirst = false {
		whole, err := c.answer(read)
		if err != nil {
			return err
		}
		if sum := answerSum(whole); isFirst || sum != last {
			if last = sum; !yield(whole) {
				return nil
			}
		}
		if watcher.Wait(ctx) != nil {
			return ctx.Err()
		}
	}
}
