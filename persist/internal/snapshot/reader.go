package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// A source is the part of a file's methods that a reader needs.
type source interface {
	io.ReaderAt
	io.Closer
	Size() (int64, error)
}

// A reader reads the state in a file. It is safe for concurrent use.
type reader struct {
	file        source
	header      Header
	headerBytes int64
	size        int64
	// describe adds the name of the file to an error.
	describe func(error) error

	mu sync.Mutex
	// chunk caches the last chunk read, preceded by its checksum. number is that chunk's number, or
	// -1 if chunk is invalid. Guarded by mu.
	chunk  []byte
	number int64
}

var _ node.SnapshotReader = (*reader)(nil)

// newReader reads header and footer, and so checks that the file is complete. Chunks are checked
// when they are read. After an error, the caller closes the file.
func newReader(file source) (*reader, error) {
	r := &reader{file: file, number: -1, describe: func(err error) error { return err }}
	fileBytes, err := file.Size()
	if err != nil {
		return nil, err
	}
	var prefix [prefixBytes]byte
	if err := r.read(prefix[:], 0); err != nil {
		return nil, err
	}
	if string(prefix[:8]) != headerMagic {
		return nil, damaged(0, "the magic number is wrong")
	}
	r.headerBytes = int64(binary.LittleEndian.Uint32(prefix[12:]))
	if r.headerBytes < prefixBytes+checksumBytes || r.headerBytes > fileBytes-footerBytes {
		return nil, damaged(12, "a header of %d bytes in a file of %d", r.headerBytes, fileBytes)
	}
	if err := r.verifyLargeHeader(); err != nil {
		return nil, err
	}
	header := make([]byte, r.headerBytes)
	if err := r.read(header, 0); err != nil {
		return nil, err
	}
	if r.header, err = parseHeader(header); err != nil {
		return nil, err
	}
	at := fileBytes - footerBytes
	var footer [footerBytes]byte
	if err := r.read(footer[:], at); err != nil {
		return nil, err
	}
	r.size = int64(binary.LittleEndian.Uint64(footer[len(footerMagic):]))
	want := appendFooter(nil, r.header.Salt, r.size)
	if !bytes.Equal(footer[:], want) || at-r.headerBytes != r.size+chunksOf(r.size)*checksumBytes {
		return nil, damaged(at, "the footer is wrong: the file is cut off, or its end is corrupted")
	}
	return r, nil
}

// verifyLargeHeader checks the checksum of a header that exceeds a chunk, without loading the
// header. Its length may be damaged, and may then exceed the memory. A limit on the length would
// not do, because a header of an unknown version must not count as damaged.
func (r *reader) verifyLargeHeader() error {
	if r.headerBytes <= ChunkBytes {
		return nil
	}
	buffer, end, sum := make([]byte, ChunkBytes), r.headerBytes-checksumBytes, uint32(0)
	for at := int64(0); at < end; at += ChunkBytes {
		part := buffer[:min(ChunkBytes, end-at)]
		if err := r.read(part, at); err != nil {
			return err
		}
		sum = format.Extend(sum, part)
	}
	if err := r.read(buffer[:checksumBytes], end); err != nil {
		return err
	}
	if sum != binary.LittleEndian.Uint32(buffer) {
		return wrongHeaderChecksum(r.headerBytes)
	}
	return nil
}

// read fills b from the file.
func (r *reader) read(b []byte, at int64) error {
	n, err := r.file.ReadAt(b, at)
	switch {
	case n == len(b):
		return nil
	case errors.Is(err, io.EOF):
		return damaged(at, "the file ends after %d bytes, want %d", n, len(b))
	default:
		return fmt.Errorf("reading %d bytes at offset %d: %w", len(b), at, err)
	}
}

// Size implements [node.SnapshotReader].
func (r *reader) Size() int64 { return r.size }

// ReadAt implements [node.SnapshotReader]. It returns nothing from a damaged chunk.
func (r *reader) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, fmt.Errorf("persist: reading a snapshot at offset %d", off)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	done := 0
	for done < len(p) && off < r.size {
		if err := r.readChunk(off / ChunkBytes); err != nil {
			return done, r.describe(err)
		}
		n := copy(p[done:], r.chunk[checksumBytes+off%ChunkBytes:])
		done, off = done+n, off+int64(n)
	}
	if done < len(p) {
		return done, io.EOF
	}
	return done, nil
}

// readChunk reads a chunk. It is called with mu held.
func (r *reader) readChunk(number int64) error {
	if r.number == number {
		return nil
	}
	if r.chunk == nil {
		r.chunk = make([]byte, checksumBytes+min(ChunkBytes, r.size))
	}
	r.number = -1
	r.chunk = r.chunk[:checksumBytes+min(ChunkBytes, r.size-number*ChunkBytes)]
	at := r.headerBytes + number*(checksumBytes+ChunkBytes)
	if err := r.read(r.chunk, at); err != nil {
		return err
	}
	sum := checksum(r.chunk[checksumBytes:], r.header.Salt, uint64(number))
	if sum != binary.LittleEndian.Uint32(r.chunk) {
		return damaged(at, "the checksum of chunk %d is wrong", number)
	}
	r.number = number
	return nil
}

// verify reads all of the state, and returns the first error. A compressed state must also
// decompress.
func (r *reader) verify() error {
	if err := r.verifyChunks(0, r.size); err != nil {
		return err
	}
	return r.verifyCompression()
}

func (r *reader) verifyCompression() error {
	if !r.header.IsCompressed {
		return nil
	}
	plain, err := compress.Plain(r)
	if err == nil {
		_, err = io.Copy(io.Discard, io.NewSectionReader(plain, 0, plain.Size()))
	}
	if damage, ok := errors.AsType[*compress.DamageError](err); ok {
		return r.describe(damaged(r.headerBytes, "the compressed state: %s", damage.Detail))
	}
	return err
}

// verifyChunks reads the chunks between two offsets of the state.
func (r *reader) verifyChunks(from, to int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for number := from / ChunkBytes; number < chunksOf(to); number++ {
		if err := r.readChunk(number); err != nil {
			return r.describe(err)
		}
	}
	return nil
}

// Close implements [node.SnapshotReader].
func (r *reader) Close() error { return r.file.Close() }
