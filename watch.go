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
	// State is the state after the command. It is this loop's own copy, and the next element
	// changes it.
	State *S
	// Command is the command, and Result and Err are its result. Command is nil if the element
	// contains only a state. Then discard what you have derived so far, and start again from State.
	// This happens in the first element, when the log no longer contains the next command, and in a
	// client whose program is too old to apply the command. Result and Err are as the apply
	// function has returned them, so Err is the original error and not a [*CommandError].
	Command *C
	Result  R
	Err     error
}

// Watch yields the current state, and then each command with its result, in order. The loop ends
// with an error when ctx is done, the member is closed or the group is deleted.
//
// Each loop applies the commands to its own copy of the state, so a slow loop delays neither the
// group nor other loops. To follow a part of a large state, use [Query.Watch].
//
// While the member is not ready, falls behind or is removed, the commands come from another member.
// If a removed member had no log yet, the loop may end with the problem REMOVED instead.
//
// # Older clients
//
// A client runs its own apply function, which may be outdated. If the group has a higher
// Options.Version, the client therefore fetches the whole state, and checks that its function
// arrives at the same state. If it does not, or if a field is unknown, Watch logs a warning, and
// yields the state in place of the command. A subscription that keeps a copy of the state ends with
// an error instead.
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
