package raftactor

import (
	"context"
	"iter"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// A Query is a function that reads a state of type S. It has an argument of type A, and an answer
// of type T. It runs at a member, so only the answer is copied, and only the answer travels to a
// value of [Connect]. All methods are safe for concurrent use.
type Query[S, A, T any] struct {
	core *value.Query
}

// A Queryable is a [*Value] with a state of type S.
type Queryable[S any] interface {
	// queried only has its parameter so that the compiler compares the types of the states.
	queried(*S) *value.Value
}

func (v *Value[S, C, R]) queried(*S) *value.Value { return v.core }

// NewQuery returns a query, and makes it known to the members in this process, which answer their
// clients by its name. So keep it in a variable of a package that members and clients share.
//
// The rules of [Value.Read] apply to answer, except that it may return parts of the state. Its
// error arrives as a [*CommandError]. A and T are encoded as commands and results are, and each
// call fails for a type that [Open] would refuse.
//
// NewQuery panics if answer is nil, or if another function has the name for a state of type S. The
// same function may have it again, also with another receiver, other variables or other type
// arguments. The name is then ambiguous: a client gets the whole state for each call, with a
// warning, and answers the query itself.
func NewQuery[S, A, T any](name string, answer func(*S, A) (T, error)) *Query[S, A, T] {
	return &Query[S, A, T]{value.NewQuery(name, answer, func(state, argument any) (any, error) {
		result, err := answer(state.(*S), *argument.(*A))
		return &result, err
	})}
}

// Get returns the answer for a state with all commands that were acknowledged to any client before
// (it is linearizable).
func (q *Query[S, A, T]) Get(
	ctx context.Context, v Queryable[S], argument A,
) (answer T, err error) {
	core := v.queried(nil)
	reply, err := q.core.Get(ctx, core, &argument)
	return decodeResult[T](core.Encoding(), q.core.Answers(), reply, err)
}

// Ask is [Query.Get] for actors. It returns at once, and done is called as by [Value.Ask], but the
// callbacks of several calls may run in any order.
func (q *Query[S, A, T]) Ask(ctx actor.Context, v Queryable[S], argument A, done func(T, error)) {
	core := v.queried(nil)
	q.core.Ask(ctx, core, &argument, func(reply raft.Result, err error) {
		done(decodeResult[T](core.Encoding(), q.core.Answers(), reply, err))
	})
}

// GetLocal is [Query.Get] for a state as [Value.ReadLocal] shows it: it needs no majority, and may
// be out of date. It returns the index of that state, also with a [*CommandError].
func (q *Query[S, A, T]) GetLocal(
	ctx context.Context, v Queryable[S], argument A, minIndex uint64,
) (answer T, index uint64, err error) {
	core := v.queried(nil)
	reply, err := q.core.GetLocal(ctx, core, &argument, raft.Index(minIndex))
	answer, err = decodeResult[T](core.Encoding(), q.core.Answers(), reply, err)
	return answer, uint64(reply.Index), err
}

// AskLocal is [Query.GetLocal] for actors. It returns at once, and done is called as by
// [Query.Ask].
func (q *Query[S, A, T]) AskLocal(
	ctx actor.Context, v Queryable[S], argument A, minIndex uint64,
	done func(answer T, index uint64, err error),
) {
	core := v.queried(nil)
	q.core.AskLocal(ctx, core, &argument, raft.Index(minIndex), func(reply raft.Result, err error) {
		answer, err := decodeResult[T](core.Encoding(), q.core.Answers(), reply, err)
		done(answer, uint64(reply.Index), err)
	})
}

// Watch yields the answer of [Query.Get], and then a new one whenever it differs from the last. A
// slow loop skips answers, and never gets an older one. A [*CommandError] is an answer, too. Any
// other error ends the loop: ctx is done, the value is closed, or the query has failed.
//
// A watcher has no copy of the state. If the query reads only keys of [Map] fields, the commands
// for other keys cost it nothing.
func (q *Query[S, A, T]) Watch(
	ctx context.Context, v Queryable[S], argument A,
) iter.Seq2[T, error] {
	core := v.queried(nil)
	return func(yield func(T, error) bool) {
		argument := argument // loops may run concurrently, and a method may change it
		err := q.core.Watch(ctx, core, &argument, func(reply raft.Result) bool {
			answer, err := decodeResult[T](core.Encoding(), q.core.Answers(), reply, nil)
			_, isAnswer := err.(*CommandError)
			return yield(answer, err) && (err == nil || isAnswer)
		})
		if err != nil {
			yield(*new(T), err)
		}
	}
}
