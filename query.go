package raftactor

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/reenter"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/result"
)

// A Query is a function that reads a state of type S. It has an argument of type A, and an answer
// of type T. It runs at a member, so only the answer is copied, and only the answer travels to a
// value of [Connect]. All methods are safe for concurrent use.
type Query[S, A, T any] struct {
	name   string
	answer func(*S, A) (T, error)
	// loss is the reason why the default encoding does not restore A or T.
	loss error
}

// A Queryable is a [*Value] with a state of type S.
type Queryable[S any] interface {
	reader() *stateReader[S]
}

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
	q := &Query[S, A, T]{name, answer, errors.Join(
		codec.Check[A]("argument"), codec.Check[T]("answer"))}
	q.register()
	return q
}

// Get returns the answer for a state with all commands that were acknowledged to any client before
// (it is linearizable).
func (q *Query[S, A, T]) Get(
	ctx context.Context, v Queryable[S], argument A,
) (answer T, err error) {
	r := v.reader()
	call, err := q.call(r.encoding, argument)
	if err != nil {
		return answer, q.failure(err)
	}
	whole, err := r.get(ctx, call)
	if err != nil {
		return answer, q.failure(err)
	}
	return decodeWholeResult[T](r.encoding, whole)
}

// Ask is [Query.Get] for actors. It returns at once, and done is called as by [Value.Ask].
func (q *Query[S, A, T]) Ask(ctx actor.Context, v Queryable[S], argument A, done func(T, error)) {
	r := v.reader()
	timeout, cancel := context.WithTimeout(reenter.Of(ctx).Life(), r.askTimeout)
	finish := reenter.Callback(ctx, cancel, func(whole []byte, err error) {
		if err != nil {
			done(*new(T), q.failure(err))
		} else {
			done(decodeWholeResult[T](r.encoding, whole))
		}
	})
	call, err := q.call(r.encoding, argument)
	if err != nil {
		finish(nil, err)
		return
	}
	go func() { finish(r.get(timeout, call)) }()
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
	r := v.reader()
	return func(yield func(T, error) bool) {
		call, err := q.call(r.encoding, argument)
		if err == nil {
			err = r.watch(ctx, call, func(whole []byte) bool {
				answer, err := decodeWholeResult[T](r.encoding, whole)
				_, isAnswer := err.(*CommandError)
				return yield(answer, err) && (err == nil || isAnswer)
			})
		}
		if err != nil {
			yield(*new(T), q.failure(err))
		}
	}
}

// A queryCall is a query with its argument.
type queryCall[S any] struct {
	// encoded is the name, a zero byte and the argument.
	encoded []byte
	ask     asker[S]
}

// An asker answers a query in the state that read shows, and returns the encoded result.
type asker[S any] func(read func(see func(*S)) error) ([]byte, error)

func (q *Query[S, A, T]) call(e encoding, argument A) (queryCall[S], error) {
	if e.own == nil && q.loss != nil {
		return queryCall[S]{}, q.loss
	}
	encoded, err := e.marshalSent(&argument)
	if err != nil {
		return queryCall[S]{}, err
	}
	ask, err := q.bind(e, encoded)
	return queryCall[S]{append(append([]byte(q.name), 0), encoded...), ask}, err
}

// bind decodes an argument, so that a query means the same in this process and in others.
func (q *Query[S, A, T]) bind(e encoding, encoded []byte) (asker[S], error) {
	var argument A
	if err := e.unmarshal(encoded, &argument, stored); err != nil {
		return nil, err
	}
	return func(read func(see func(*S)) error) (whole []byte, err error) {
		defer recoverAs(&err, "the query")
		err = read(func(s *S) {
			answer, refusal := q.answer(s, argument)
			whole = encodeAnswer(e, answer, refusal)
		})
		return whole, err
	}, nil
}

// encodeAnswer differs from encodeResult in naming the value that cannot be encoded. The text of a
// command's result must be the same in all releases, because members compare it.
func encodeAnswer[T any](e encoding, answer T, err error) []byte {
	var encoded []byte
	if err == nil {
		encoded, err = e.marshal(&answer)
	}
	if err != nil {
		return result.EncodeError(err)
	}
	return result.EncodeValue(encoded)
}

func (q *Query[S, A, T]) failure(err error) error {
	return fmt.Errorf("raftactor: query %q: %w", q.name, err)
}
