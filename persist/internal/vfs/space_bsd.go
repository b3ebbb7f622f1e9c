//go:build darwin || freebsd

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
	return spaceOf(s.Blocks, uint64(s.Bavail), uint64(s.Bsize)), nil
}
