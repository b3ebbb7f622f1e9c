package vfs

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// lock locks an open file. The lock ends with the process.
func lock(f *os.File) error {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err := control(f, "lock", func(handle windows.Handle) error {
		return windows.LockFileEx(handle, flags, 0, 1, 0, lockedByte())
	})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return ErrLocked
	}
	return err
}

func unlock(f *os.File) error {
	return control(f, "unlock", func(handle windows.Handle) error {
		return windows.UnlockFileEx(handle, 0, 1, 0, lockedByte())
	})
}

// lockedByte returns the offset 2^62. No other handle can read or write a locked byte, so the
// locked byte lies far beyond the content of the file. The library gofrs/flock locks byte 0, so a
// process that used it would not exclude a process of an earlier release.
func lockedByte() *windows.Overlapped { return &windows.Overlapped{OffsetHigh: 1 << 30} }

// control runs a system call. If the file is closed meanwhile, it keeps its handle until the call
// has ended.
func control(f *os.File, name string, call func(windows.Handle) error) error {
	err := os.ErrClosed
	if conn, _ := f.SyscallConn(); conn != nil {
		_ = conn.Control(func(handle uintptr) { err = call(windows.Handle(handle)) })
	}
	if err != nil {
		return &os.PathError{Op: name, Path: f.Name(), Err: err}
	}
	return nil
}
