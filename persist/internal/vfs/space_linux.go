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
	if s.Files > 0 && s.Ffree == 0 && lacksInodes(dir) {
		s.Bavail = 0 // a store grows only by new files
	}
	return spaceOf(s.Blocks, uint64(s.Bavail), uint64(s.Frsize)), nil
}

// lacksInodes tries to create a file without a name, because some file systems do not count their
// free inodes.
func lacksInodes(dir string) bool {
	const tmpFile = 0o20000000 | syscall.O_DIRECTORY // O_TMPFILE, which package syscall lacks
	fd, err := syscall.Open(dir, tmpFile|syscall.O_WRONLY|syscall.O_CLOEXEC, 0o600)
	if err == nil {
		syscall.Close(fd)
	}
	return err == syscall.ENOSPC
}
