package raftactor

import (
	"context"
	"fmt"
	"iter"
	"time"

	"example.com/raftactor/internal/value"
)

// A Record is a command that the group has applied. See [Value.Follow].
type Record[C, R any] struct {
	// Cursor is the position after the command, like the Cursor of [Applied]. Save it together with
	// the work for this command.
	Cursor string
	// Index is the position in the log. It grows with each command, not always by one.
	Index uint64
	// Time is the command's time, as in [Meta].
	Time time.Time
	// Result belongs to the caller. Err is a [*CommandError] if the apply function has returned an
	// error, and otherwise nil.
	Result R
	Err    error

	core value.Record
}

// Command decodes the command, which a loop that needs only results can therefore save. It skips
// the fields that this program does not know. A record that you keep holds on to about 64 KiB of
// commands, so keep its parts instead.
func (r Record[C, R]) Command() (C, error) {
	cell, err := r.core.DecodeCommand()
	if err != nil {
		return *new(C), fmt.Errorf("raftactor: %w", err)
	}
	return take[C](cell), nil
}

// Follow is [Value.SubscribeFrom] for goroutines. It yields each command after a cursor, once and
// in order, and then waits for new ones. The empty cursor means the group's first command, and
// [Query.GetWithCursor] returns the cursor of a state. A slow loop delays nothing else.
//
// An error ends the loop. It is the error of ctx, or one that [SubscriptionEnded] describes, such
// as [raft.ErrCompacted] for a gap. If this program cannot decode a result, the error comes with a
// record whose Cursor skips that command.
func (v *Value[S, C, R]) Follow(ctx context.Context, cursor string) iter.Seq2[Record[C, R], error] {
	return func(yield func(Record[C, R], error) bool) {
		err := v.core.Follow(ctx, cursor, func(core value.Record) bool {
			r := Record[C, R]{
				Cursor: core.Cursor, Index: uint64(core.Command.Index), Time: core.Command.Time,
				core: core,
			}
			if err := decodeOutcome(&core, &r.Result, &r.Err); err != nil {
				yield(r, fmt.Errorf("raftactor: following %q: %w", v.Name(), err))
				return false
			}
			return yield(r, nil)
		})
		if err != nil {
			yield(Record[C, R]{}, err)
		}
	}
}

// decodeOutcome sets the result of a record's command, or the error of the apply function.
func decodeOutcome[R any](r *value.Record, result *R, refusal *error) error {
	reply := r.Reply()
	cell, err := r.DecodeResult(reply)
	if cell != nil {
		*result = take[R](cell)
	} else if err == nil {
		*refusal = refusalIn(reply)
	}
	return err
}
