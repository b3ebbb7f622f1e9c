package vfs

import (
	"os"
	"syscall"
)

// extend makes a file longer, and reserves space on the disk if the file system can.
func extend(f *os.File, size, longer int64) error {
	err := control(f, "fallocate", func(fd int) error {
		return syscall.Fallocate(fd, 0, size, longer-size)
	})
	if err == nil || IsFull(err) {
		return err
	}
	return f.Truncate(longer)
}

// datasync syncs the content and the length, but not the times of the file.
func datasync(f *os.File) error { return control(f, "fdatasync", syscall.Fdatasync) }
