package vfs

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAVolumeWithoutInodesHasNoFreeSpace(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("test", dir, "tmpfs", 0, "size=1m,nr_inodes=2"); err != nil {
		t.Skipf("mounting a small volume: %v", err)
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	for _, free := range []int64{1 << 20, 0} {
		want := Space{TotalBytes: 1 << 20, FreeBytes: free, LacksInodes: free == 0}
		if got, err := (OS{}).Space(dir); got != want || err != nil {
			t.Errorf("got %+v and %v, want %+v", got, err, want)
		}
		if err := os.WriteFile(filepath.Join(dir, "last"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
