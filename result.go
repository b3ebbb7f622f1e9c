package raftactor

import (
	"errors"
	"fmt"
	"reflect"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/result"
)

// CommandError is an error that the apply function, or that of a [Query], has returned. It has only
// the text of the original, and comes with the zero result.
type CommandError struct {
	Reason string
	// detail identifies the errors that the original has wrapped.
	detail string
}

// Error implements error.
func (e *CommandError) Error() string { return e.Reason }

// Is matches an error with the text of the original, of one that the original has wrapped, or of a
// part of the original between colons. It matches no error of package raft, such as
// [raft.ErrNotApplied], because the command was applied.
func (e *CommandError) Is(target error) bool {
	return !isRaftError(target) && result.Matches(e.Reason, e.detail, target)
}

// isRaftError reports whether an error is an outcome or a reason of package raft. Its text cannot
// show that: a program's own errors may begin with "raft:", too.
func isRaftError(err error) bool {
	switch err {
	case raft.ErrNotApplied, raft.ErrUnknown, raft.ErrClosed, raft.ErrCompacted, raft.ErrNotLive,
		raft.ErrNotReady, raft.ErrInUse:
		return true
	}
	return reflect.TypeOf(err) == reflect.TypeOf(raft.ErrStopped) // the reasons of all codes
}

func encodeResult[R any](e encoding, r R, err error) []byte {
	if err != nil {
		return result.EncodeError(err)
	}
	encoded, err := e.marshalResult(&r)
	if err != nil { // the command was applied, and the members must not fail
		return result.EncodeError(fmt.Errorf("the result cannot be encoded as %T", r))
	}
	return encoded
}

var errForeignResult = errors.New("it is not that of a value: the members run another program")

// decodeResult decodes a result that is apart from its detail. The command may have had its effect
// even if that fails.
func decodeResult[R any](e encoding, data, detail []byte) (r R, err error) {
	switch {
	case len(data) == 0 || data[0] > result.KindError:
		err = errForeignResult
	case data[0] == result.KindError:
		return r, &CommandError{Reason: string(data[1:]), detail: string(detail)}
	default:
		err = e.unmarshal(data[1:], &r, lenient)
	}
	if err != nil {
		return *new(R), fmt.Errorf("raftactor: decoding a result: %w: %w", raft.ErrUnknown, err)
	}
	return r, nil
}

// decodeWholeResult decodes a result as encodeResult returns it.
func decodeWholeResult[R any](e encoding, whole []byte) (R, error) {
	data, detail := result.Split(whole)
	return decodeResult[R](e, data, detail)
}
