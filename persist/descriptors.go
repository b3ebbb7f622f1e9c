package persist

import (
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/persist/internal/vfs"
)

// A retryingVolume waits for a free file descriptor for as long as its store runs. Unlike a failed
// write, a failed open leaves no doubt about the content of the disk, so it need not be final. To
// the members, the wait looks like a disk that hangs.
//
// ReadDir does not wait: in a running store, only the monitor calls it, and the monitor retries by
// itself.
type retryingVolume struct {
	vfs.Volume
	// store is nil during the recovery, which returns the error to the caller of Open.
	store atomic.Pointer[Store]
	// warning throttles the warnings about a wait.
	warning rate.Sometimes
}

// withDescriptorRetries returns a file system that waits for descriptors after begin has been
// called. A file system that is not a [vfs.Volume], such as a simulated one, is returned unchanged.
func withDescriptorRetries(fs vfs.FS) (_ vfs.FS, begin func(*Store)) {
	volume, isShared := fs.(vfs.Volume)
	if !isShared {
		return fs, func(*Store) {}
	}
	v := &retryingVolume{Volume: volume, warning: rate.Sometimes{Interval: time.Minute}}
	return v, v.store.Store
}

func (v *retryingVolume) Create(name string) (vfs.File, error) {
	return v.open(v.Volume.Create, name)
}

func (v *retryingVolume) OpenWritable(name string) (vfs.File, error) {
	return v.open(v.Volume.OpenWritable, name)
}

func (v *retryingVolume) Open(name string) (vfs.File, error) { return v.open(v.Volume.Open, name) }

func (v *retryingVolume) SyncDir(dir string) error {
	return descriptors.RetryWhile(v.mayWait, func() error { return v.Volume.SyncDir(dir) })
}

func (v *retryingVolume) open(
	open func(string) (vfs.File, error), name string,
) (file vfs.File, err error) {
	err = descriptors.RetryWhile(v.mayWait, func() (err error) {
		file, err = open(name)
		return err
	})
	return file, err
}

// mayWait reports whether the store is still running. If so, it logs a rate-limited warning about
// the wait.
func (v *retryingVolume) mayWait() bool {
	s := v.store.Load()
	if s == nil || s.isEnding() {
		return false
	}
	v.warning.Do(func() {
		s.logger.Warn("too many open files: the store waits for a free descriptor", "dir", s.dir)
	})
	return true
}
