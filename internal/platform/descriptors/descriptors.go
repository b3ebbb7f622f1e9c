// Package descriptors waits for a free file descriptor.
//
// A burst of the application's connections can use up all descriptors of the process, or of the
// host. Opening a file then fails, although nothing is wrong with the file or the disk, and the
// call has had no effect. Code that treated this error like others would fail a member permanently,
// or would consider the file missing. This package repeats the call instead.
package descriptors

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"example.com/raftactor/internal/platform/oserror"
)

const (
	// pause is the time between two attempts. The system has no way to wait for a descriptor.
	pause = 20 * time.Millisecond
	// patience limits the wait of a caller that cannot cancel it.
	patience = 10 * time.Second
)

// AreLacking reports whether an operation has failed because no descriptor was free.
func AreLacking(err error) bool { return oserror.Is(err, syscall.EMFILE, syscall.ENFILE) }

// RetryWhile repeats an operation that fails for lack of a descriptor, as long as mayWait returns
// true.
func RetryWhile(mayWait func() bool, operation func() error) error {
	err := operation()
	for AreLacking(err) && mayWait() {
		time.Sleep(pause)
		err = operation()
	}
	return err
}

// Retry repeats an operation that fails for lack of a descriptor, for up to ten seconds.
func Retry(operation func() error) error {
	start := time.Now()
	return RetryWhile(func() bool { return time.Since(start) < patience }, operation)
}

// Open calls a function such as [os.Open] or [os.ReadFile] with [Retry].
func Open[T any](open func(name string) (T, error), name string) (opened T, err error) {
	err = Retry(func() (err error) {
		opened, err = open(name)
		return err
	})
	return opened, err
}

// ReadFile is [os.ReadFile] with [Retry].
func ReadFile(name string) ([]byte, error) { return Open(os.ReadFile, name) }

// WriteFile is [os.WriteFile] with [Retry].
func WriteFile(name string, data []byte, mode fs.FileMode) error {
	return Retry(func() error { return os.WriteFile(name, data, mode) })
}
