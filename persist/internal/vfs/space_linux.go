package vfs

import (
	"os"
	"syscall"
)

// Space implements [Volume].
func (OS) Space(dir string) (Space, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return Space{}, &os.PathError{Op: "statfs", Path: dir, Err: err}
	}
	unit := int64(s.Frsize)
	return Space{TotalBytes: int64(s.Blocks) * unit, FreeBytes: max(0, int64(s.Bavail)) * unit}, nil
}
