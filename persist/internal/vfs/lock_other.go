//go:build !unix && !windows

package vfs

import (
	"errors"
	"os"
)

// lock always fails on this platform, because two stores that use one directory without a lock
// would destroy it.
func lock(f *os.File) error {
	return &os.PathError{Op: "lock", Path: f.Name(), Err: errors.ErrUnsupported}
}

func unlock(f *os.File) error { return lock(f) }
