package raftactor

import (
	"context"
	"errors"
	"iter"

	raft "example.com/raftactor/actor"
)

// A Change is an element of [Value.Watch].
type Change[S, C, R any] struct {
	// Index is the position in the log. It grows with each command.
	Index uint64
	// State is the state after the command. It is a copy for this loop, and changes with the next
	// element.
	State *S
	// Command is the command, and Result and Err are its result. Command is nil in the first
	// element, and after the loop was too slow, so that the log no longer has the next command. It
	// is also nil in a client whose program is too old for the command, which gets states instead.
	Command *C
	Result  R
	Err     error
}

// Watch yields the present state, and then each command with its result, in order. The loop ends
// with an error when ctx is done or the member is closed. Each loop has a copy of the state, and
// applies the commands to it. To follow a part of a large state, use [Query.Watch].
func (v *Value[S, C, R]) Watch(ctx context.Context) iter.Seq2[Change[S, C, R], error] {
	return func(yield func(Change[S, C, R], error) bool) {
		isOutdated := false
		for request := requestRecentState; ; request = requestState {
			isLeft := false
			fetched, err := v.states.fetch(ctx, request)
			if err == nil {
				r := replica[S, C, R]{stateCopy: fetched, value: v, isOutdated: isOutdated}
				isLeft, err = v.watch(ctx, r, yield)
			}
			if isLeft {
				return
			}
			if errors.Is(err, errOutdated) && !isOutdated {
				isOutdated = true
				v.self.Logger().Warn("a watcher gets states instead of commands", "error", err)
			}
			if !errors.Is(err, raft.ErrCompacted) && !errors.Is(err, errOutdated) {
				yield(Change[S, C, R]{}, err)
				return
			}
		}
	}
}

// watch yields a state and the following commands, and reports whether the loop was left.
func (v *Value[S, C, R]) watch(
	ctx context.Context, r replica[S, C, R], yield func(Change[S, C, R], error) bool,
) (isLeft bool, err error) {
	commands := v.client.Applied(ctx, r.Index+1) // of the group that has this state
	first := Change[S, C, R]{Index: uint64(r.Index), State: r.state}
	if r.Pending <= r.Index && !yield(first, nil) {
		return true, nil
	}
	for c, err := range commands {
		if err != nil {
			return false, err
		}
		change := Change[S, C, R]{Index: uint64(c.Index), State: r.state}
		if change.Command, err = r.next(ctx, c); err != nil {
			return false, err
		}
		change.Result, change.Err = v.machine.apply(r.state, *change.Command)
		if c.Index == r.Pending { // the copy has reached the present state
			change = Change[S, C, R]{Index: change.Index, State: r.state}
		}
		if c.Index >= r.Pending && !yield(change, nil) {
			return true, nil
		}
	}
	return false, ctx.Err()
}
