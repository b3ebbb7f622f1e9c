package raftactor

import (
	"errors"
	"fmt"
	"strings"
)

// CommandError is an error that the apply function has returned. It has only the text of the
// original, and comes with the zero result.
type CommandError struct{ Reason string }

// Error implements error.
func (e *CommandError) Error() string { return e.Reason }

// Is matches an error whose text is that of the original, or a part of it between colons.
func (e *CommandError) Is(target error) bool {
	return strings.Contains(": "+e.Reason+": ", ": "+target.Error()+": ")
}

// The first byte of an encoded result.
const (
	resultValue byte = iota
	resultError
)

func encodeResult[R any](codec Codec, result R, err error) []byte {
	if err != nil {
		return fmt.Append([]byte{resultError}, err) // also if err is a nil pointer
	}
	encoded, err := codec.Marshal(&result)
	if err != nil { // the command was applied, and the members must not fail
		return fmt.Appendf([]byte{resultError}, "the result cannot be encoded as %T", result)
	}
	return append([]byte{resultValue}, encoded...)
}

func decodeResult[R any](codec Codec, data []byte) (result R, err error) {
	switch {
	case len(data) == 0:
		return result, errors.New("raftactor: the group's members run another program")
	case data[0] == resultError:
		return result, &CommandError{Reason: string(data[1:])}
	}
	return result, codec.Unmarshal(data[1:], &result)
}
