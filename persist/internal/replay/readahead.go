package replay

import (
	"errors"
	"fmt"
	"io"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// readAheadBytes is the size of a read.
const readAheadBytes = 1 << 20

// A readAhead reads files from front to back in large pieces. It keeps its memory from file to
// file.
type readAhead struct {
	vfs.File
	name string
	size int64
	// buf is the content of the file from start on.
	buf   []byte
	start int64
	// read counts the bytes that were read.
	read int64
}

func (r *readAhead) open(fs vfs.FS, name string) error {
	file, err := fs.Open(name)
	if err != nil {
		return readError(name, 0, err)
	}
	size, err := file.Size()
	if err != nil {
		file.Close()
		return readError(name, 0, err)
	}
	*r = readAhead{File: file, name: name, size: size, buf: r.buf[:0]}
	return nil
}

func (r *readAhead) close() { r.File.Close() }

// bytes returns n bytes at an offset, or fewer at the end of the file. They are valid until the
// next call.
func (r *readAhead) bytes(offset, n int64) ([]byte, error) {
	if n = min(n, r.size-offset); n <= 0 {
		return nil, nil
	}
	if offset < r.start || offset+n > r.start+int64(len(r.buf)) {
		if err := r.fill(offset, n); err != nil {
			return nil, err
		}
		n = min(n, r.size-offset)
	}
	at := offset - r.start
	return r.buf[at : at+n : at+n], nil
}

// fill reads at least n bytes at an offset. It reuses the bytes that are already buffered.
func (r *readAhead) fill(offset, n int64) error {
	want := min(max(n, readAheadBytes), r.size-offset)
	var kept []byte
	if end := r.start + int64(len(r.buf)); offset >= r.start && offset < end {
		kept = r.buf[offset-r.start:]
	}
	if int64(cap(r.buf)) < want {
		r.buf = make([]byte, want)
	}
	r.buf = r.buf[:want]
	have := copy(r.buf, kept)
	read, err := r.ReadAt(r.buf[have:], offset+int64(have))
	r.start, r.buf, r.read = offset, r.buf[:have+read], r.read+int64(read)
	switch {
	case int64(len(r.buf)) == want:
	case errors.Is(err, io.EOF): // the file has become shorter
		r.size = offset + int64(len(r.buf))
	default:
		return readError(r.name, offset+int64(len(r.buf)), err)
	}
	return nil
}

// errUnreadable matches every failed read. It does not prove damage.
var errUnreadable = errors.New("cannot read")

func readError(file string, offset int64, err error) error {
	return fmt.Errorf("persist: %w %s at offset %d: %w", errUnreadable, file, offset, err)
}

// blocks calls visit with all blocks from an offset on, until visit returns true.
func (r *readAhead) blocks(from int64, visit func(offset int64, block []byte) bool) error {
	for offset := from; offset < r.size; offset += format.BlockBytes {
		block, err := r.bytes(offset, format.BlockBytes)
		if err != nil {
			return err
		}
		if visit(offset, block) {
			return nil
		}
	}
	return nil
}
