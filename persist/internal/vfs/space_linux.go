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
	space := spaceOf(s.Blocks, uint64(s.Bavail), uint64(s.Frsize))
	// XFS allocates inodes from free blocks, so a full XFS also reports no free inodes. Blame the
	// inodes only if blocks are free.
	if space.FreeBytes >= 1<<20 && s.Files > 0 && s.Ffree == 0 && lacksInodes(dir) {
		space.FreeBytes, space.LacksInodes = 0, true // a store grows only by new files
	}
	return space, nil
}

// lacksInodes reports whether creating an unnamed file fails for lack of space. The count of free
// inodes is no proof, because some file systems do not keep one.
func lacksInodes(dir string) bool {
	const tmpFile = 0o20000000 | syscall.O_DIRECTORY // O_TMPFILE, which package syscall lacks
	fd, err := syscall.Open(dir, tmpFile|syscall.O_WRONLY|syscall.O_CLOEXEC, 0o600)
	if err == nil {
		syscall.Close(fd)
	}
	return err == syscall.ENOSPC
}
