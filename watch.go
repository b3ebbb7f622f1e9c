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
	// element, and after the loop was too slow, so that the log no longer has the next command.
	Command *C
	Result  R
	Err     error
}

// Watch yields the present state, and then each command with its result, in order. The loop ends
// with an error when ctx is done or the member is closed. Each loop has a copy of the state, and
// applies the commands to it.
func (v *Value[S, C, R]) Watch(ctx context.Context) iter.Seq2[Change[S, C, R], error] {
	return func(yield func(Change[S, C, R], error) bool) {
		for {
			isLeft := false
			fetched, err := v.client.Query(ctx, nil)
			if err == nil {
				isLeft, err = v.watch(ctx, fetched, yield)
			}
			if isLeft {
				return
			}
			if !errors.Is(err, raft.ErrCompacted) {
				yield(Change[S, C, R]{}, err)
				return
			}
		}
	}
}

// watch yields a state and the following commands, and reports whether the loop was left.
func (v *Value[S, C, R]) watch(
	ctx context.Context, fetched raft.Result, yield func(Change[S, C, R], error) bool,
) (isLeft bool, err error) {
	state, index := new(S), fetched.Index
	if err := v.machine.codec.Unmarshal(fetched.Data, state); err != nil {
		return false, err
	}
	commands := v.client.Applied(ctx, index+1) // of the group that has this state
	if !yield(Change[S, C, R]{Index: uint64(index), State: state}, nil) {
		return true, nil
	}
	for c, err := range commands {
		if err != nil {
			return false, err
		}
		change := Change[S, C, R]{Index: uint64(c.Index), State: state, Command: new(C)}
		if err := v.machine.codec.Unmarshal(c.Data, change.Command); err != nil {
			return false, err
		}
		change.Result, change.Err = v.machine.apply(state, *change.Command)
		if !yield(change, nil) {
			return true, nil
		}
	}
	return false, ctx.Err()
}
