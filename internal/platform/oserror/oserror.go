// Package oserror recognizes the errors of the operating system by their names on Unix.
//
// Package syscall also declares these names for Windows, so a comparison with syscall.ENOSPC
// compiles there. But it never matches, because Windows returns codes of its own.
package oserror

import (
	"errors"
	"slices"
	"syscall"
)

// Is reports whether an error matches one of the codes, or this system's equivalent of one.
func Is(err error, codes ...syscall.Errno) bool {
	matches := func(code syscall.Errno) bool { return errors.Is(err, code) }
	return slices.ContainsFunc(codes, func(code syscall.Errno) bool {
		return matches(code) || slices.ContainsFunc(equivalents[code], matches)
	})
}

// IsFull reports whether an operation failed because the disk, or the quota of the user, is full.
func IsFull(err error) bool { return Is(err, syscall.ENOSPC, syscall.EDQUOT) }
