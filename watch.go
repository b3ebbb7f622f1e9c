package raftactor

import (
	"context"
	"iter"

	"example.com/raftactor/internal/value"
)

// A Change is an element of [Value.Watch].
type Change[S, C, R any] struct {
	// Index is the position in the log. It grows with each command.
	Index uint64
	// State is the state after the command. It is a copy for this loop, and changes with the next
	// element.
	State *S
	// Command is the command, and Result and Err are its result. Command is nil if the element has
	// only a state. That is so in the first element, when the loop has fallen behind the start of
	// the log, and in a client whose program is too old to apply the command.
	Command *C
	Result  R
	Err     error
}

// Watch yields the present state, and then each command with its result, in order. The loop ends
// with an error when ctx is done, the member is closed or the group is deleted. While the member is
// not ready, the commands come from another one. Each loop has a copy of the state, and applies the
// commands to it. To follow a part of a large state, use [Query.Watch].
func (v *Value[S, C, R]) Watch(ctx context.Context) iter.Seq2[Change[S, C, R], error] {
	return func(yield func(Change[S, C, R], error) bool) {
		err := v.core.Watch(ctx, func(c value.Change) bool {
			change := Change[S, C, R]{Index: uint64(c.Index), State: c.State.(*S), Err: c.Err}
			if c.Command != nil {
				change.Command, change.Result = c.Command.(*C), take[R](c.Result)
			}
			return yield(change, nil)
		})
		if err != nil {
			yield(Change[S, C, R]{}, err)
		}
	}
}
