package vfs_test

import (
	"path/filepath"
	"syscall"
	"testing"

	"example.com/raftactor/persist/internal/vfs"
)

// A child process has a duplicate of each descriptor between fork and exec.
func TestALockEndsWithCloseDespiteADuplicate(t *testing.T) {
	name := filepath.Join(t.TempDir(), "LOCK")
	lock, err := vfs.OS{}.Lock(name)
	noError(t, err)
	duplicate, err := syscall.Dup(int(lock.(interface{ Fd() uintptr }).Fd()))
	noError(t, err)
	defer syscall.Close(duplicate)
	noError(t, lock.Close())
	lock, err = vfs.OS{}.Lock(name)
	noError(t, err)
	noError(t, lock.Close())
}

// Like squashfs, procfs has no fsync.
func TestTheParentOfAMountPointNeedsNoSync(t *testing.T) {
	noError(t, vfs.OS{}.MkdirAll("/proc/self/cwd"))
}

func TestSpaceIsKnown(t *testing.T) {
	space, err := vfs.OS{}.Space(t.TempDir())
	if err != nil || space.FreeBytes <= 0 || space.FreeBytes > space.TotalBytes {
		t.Errorf("got %+v, %v", space, err)
	}
}
