package raftactor

import (
	"reflect"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
	"example.com/raftactor/internal/value/result"
)

// CommandError is an error that the apply function or a [Query] has returned. The caller may be in
// another process, so a CommandError carries the text of the original error, but not its type. It
// comes with the zero result.
//
// A CommandError is also returned if the function has succeeded, but its result could not be
// encoded. The command has then had its full effect, and the text begins with "the result cannot be
// encoded". For a query, the text is the encoder's error.
type CommandError struct {
	// Reason is the text of the original error.
	Reason string
	// detail contains hashes of the texts of the errors that the original has wrapped, for Is.
	detail string
}

// Error implements error.
func (e *CommandError) Error() string { return e.Reason }

// Is lets errors.Is find your sentinel errors by their text. It compares the text of target with:
//
//   - the text of the original error, and each part of it between colons, as after fmt.Errorf("%v:
//     %s", ErrMissing, name)
//   - the texts of up to 31 different errors that the original has wrapped with %w
//
// Snapshots do not store the wrapped errors. If a member answers a retry from a restored snapshot,
// only the first rule applies.
//
// Is never matches an error of package raft, such as [raft.ErrNotApplied], because the command was
// applied. It matches the error of a context only if the original has wrapped that error with %w.
func (e *CommandError) Is(target error) bool {
	return !isRaftError(target) && result.Matches(e.Reason, e.detail, target)
}

// isRaftError reports whether err is one of the sentinel errors of package raft. The error's text
// cannot decide this, because a program's own errors may begin with "raft:", too.
func isRaftError(err error) bool {
	switch err {
	case raft.ErrNotApplied, raft.ErrUnknown, raft.ErrClosed, raft.ErrCompacted, raft.ErrNotLive,
		raft.ErrNotReady, raft.ErrInUse:
		return true
	}
	// The remaining sentinels, one for each raft.Code, all have the same type as ErrStopped.
	return reflect.TypeOf(err) == reflect.TypeOf(raft.ErrStopped)
}

// decodeResult decodes the result in a reply, or returns failure if that is not nil. cells must be
// the pool for the type R.
func decodeResult[R any](
	e *value.Encoding, cells *value.Cells, reply raft.Result, failure error,
) (R, error) {
	cell, err := decodeIntoCell(e, cells, reply, failure)
	if err != nil {
		return *new(R), err
	}
	return take[R](cell), nil
}

func decodeIntoCell(
	e *value.Encoding, cells *value.Cells, reply raft.Result, failure error,
) (*value.Cell, error) {
	if failure != nil {
		return nil, failure
	}
	if reason, isRefused := value.Refusal(reply); isRefused {
		return nil, &CommandError{Reason: reason, detail: string(reply.Detail)}
	}
	cell := cells.Get()
	return cell, e.DecodeResult(reply, cell)
}

// take returns the value in a cell, the pooled storage for a decoded command or result, and returns
// the cell to its pool.
func take[T any](cell *value.Cell) T {
	v := *cell.Pointer.(*T)
	cell.Release()
	return v
}
