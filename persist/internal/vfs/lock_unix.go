//go:build unix

package vfs

import (
	"errors"
	"os"
	"syscall"
)

// lock locks an open file. The lock ends with the process.
func lock(f *os.File) error {
	err := control(f, "flock", func(fd int) error {
		return syscall.Flock(fd, syscall.LOCK_EX|syscall.LOCK_NB)
	})
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

func unlock(f *os.File) error {
	return control(f, "flock", func(fd int) error { return syscall.Flock(fd, syscall.LOCK_UN) })
}

// control runs a system call. If the file is closed meanwhile, it keeps its descriptor until the
// call has ended.
func control(f *os.File, name string, call func(fd int) error) error {
	err := os.ErrClosed
	if conn, _ := f.SyscallConn(); conn != nil {
		_ = conn.Control(func(fd uintptr) {
			for err = syscall.EINTR; err == syscall.EINTR; {
				err = call(int(fd))
			}
		})
	}
	if err != nil {
		return &os.PathError{Op: name, Path: f.Name(), Err: err}
	}
	return nil
}
