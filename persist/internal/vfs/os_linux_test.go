package vfs_test

import (
	"os"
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

// tmpfs stands for the untested file systems. It accepts O_DIRECT since Linux 6.6.
func TestOnlyExt4AndXFSGetDirectWrites(t *testing.T) {
	const ext4, xfs = 0xef53, 0x58465342
	for _, parent := range []string{t.TempDir(), "/dev/shm"} {
		dir, err := os.MkdirTemp(parent, "direct")
		if err != nil {
			t.Skip(err)
		}
		defer os.RemoveAll(dir)
		var s syscall.Statfs_t
		noError(t, syscall.Statfs(dir, &s))
		file, err := vfs.OS{}.Create(filepath.Join(dir, "segment"))
		noError(t, err)
		writer, err := file.(vfs.DirectFile).OpenDirect()
		if want := s.Type == ext4 || s.Type == xfs; (err == nil) != want {
			t.Errorf("the file system %#x: got %v, want direct writes %v", s.Type, err, want)
		}
		if err == nil {
			noError(t, writer.Close())
		}
		noError(t, file.Close())
	}
}
