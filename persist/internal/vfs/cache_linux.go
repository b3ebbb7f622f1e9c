package vfs

import "golang.org/x/sys/unix"

// DropCache asks the system to drop its copy of a synced file, so that the next reads come from the
// disk. This is only a hint, which an in-memory file system ignores.
func DropCache(file File) {
	if f, ok := file.(osFile); ok {
		_ = control(f.File, "fadvise", func(fd int) error {
			return unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED)
		})
	}
}
