package simfs

import (
	"syscall"

	"example.com/raftactor/persist/internal/vfs"
)

var _ vfs.DirectFile = (*handle)(nil)

// OpenDirect implements [vfs.DirectFile]. A crash treats a direct write like any other write, since
// the disk has a cache of its own. The handle panics if its user mixes direct and cached I/O.
func (h *handle) OpenDirect() (vfs.DirectWriter, error) {
	h.expectCached("OpenDirect")
	h.isDirect.Store(true)
	return directWriter{h}, nil
}

func (h *handle) expectCached(operation string) {
	if h.isDirect.Load() {
		panic("simfs: " + operation + " of " + h.name + ", which has a direct writer")
	}
}

type directWriter struct{ *handle }

func (w directWriter) WriteAt(p []byte, offset int64) (int, error) {
	if len(p)%vfs.DirectAlignment != 0 || offset%vfs.DirectAlignment != 0 ||
		len(p) > vfs.DirectBytesMax {
		return 0, w.op(Write, offset, int64(len(p))).err(syscall.EINVAL)
	}
	return w.write(p, offset)
}

func (w directWriter) Close() error {
	w.isDirect.Store(false)
	return nil
}
