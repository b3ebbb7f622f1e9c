package fsync

import (
	"os"
	"syscall"
)

// Data makes the data of a file durable, but not its times.
func Data(f *os.File) error { return syscall.Fdatasync(int(f.Fd())) }
