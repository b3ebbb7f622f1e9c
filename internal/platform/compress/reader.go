package compress

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"

	"github.com/klauspost/compress/zstd"
)

// Data is the open data of a snapshot, in either form.
type Data interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// A DamageError reports invalid compressed data. It matches syscall.EBADMSG, like the damage that a
// store finds.
type DamageError struct{ Detail string }

func (e *DamageError) Error() string { return "the compressed data is corrupted: " + e.Detail }

// Is implements the matching of [errors.Is].
func (e *DamageError) Is(target error) bool { return target == syscall.EBADMSG }

func damaged(format string, args ...any) error { return &DamageError{fmt.Sprintf(format, args...)} }

// Plain returns the plain form of stored data. Closing either of them closes both.
func Plain(stored Data) (Data, error) {
	start := make([]byte, min(int64(len(magic)), stored.Size()))
	if err := readFull(stored, start, 0); err != nil {
		return nil, err
	}
	if !HasMagic(start) {
		return stored, nil
	}
	r := &reader{stored: stored, number: -1}
	if err := r.readLengths(); err != nil {
		return nil, err
	}
	return r, nil
}

// IsUnpacked reports whether plain, a result of [Plain], decompresses its stored data.
func IsUnpacked(plain Data) bool {
	_, isUnpacked := plain.(*reader)
	return isUnpacked
}

// Stored is the inverse of [Plain].
func Stored(plain Data) Data {
	if r, isUnpacked := plain.(*reader); isUnpacked {
		return r.stored
	}
	return plain
}

// A reader is the plain form of compressed data. It is safe for concurrent use.
type reader struct {
	stored Data
	size   int64
	// offsets contains the start of each frame in stored, and then the end of the last one.
	offsets []int64

	mu sync.Mutex
	// Guarded by mu.

	// decoder is nil before the first read. It has no goroutines.
	decoder *zstd.Decoder
	// frame holds the last compressed frame that was read, and block its plain bytes. number is the
	// index of that block, or -1 while block is invalid.
	frame, block []byte
	number       int64
}

// readLengths reads the end of the data, and checks that the frames fill the rest.
func (r *reader) readLengths() error {
	end := r.stored.Size() - sizeBytes
	if end < int64(len(magic)) {
		return damaged("it has only %d bytes", r.stored.Size())
	}
	var size [sizeBytes]byte
	if err := readFull(r.stored, size[:], end); err != nil {
		return err
	}
	declared := binary.LittleEndian.Uint64(size[:])
	blocks := int64(declared/blockBytes + min(declared%blockBytes, 1))
	r.size, end = int64(declared), end-blocks*lengthBytes
	if r.size < 0 || end < int64(len(magic)) {
		return damaged("%d bytes cannot have the plain size %d", r.stored.Size(), declared)
	}
	offset := int64(len(magic))
	r.offsets = append(r.offsets, offset)
	// Read one length at a time, because a corrupted size may declare millions of blocks.
	var encoded [lengthBytes]byte
	for number := range blocks {
		if err := readFull(r.stored, encoded[:], end+number*lengthBytes); err != nil {
			return err
		}
		length := int64(binary.LittleEndian.Uint32(encoded[:]))
		if length == 0 || length > frameBytesMax {
			return damaged("frame %d has %d bytes, want 1 to %d", number, length, frameBytesMax)
		}
		offset += length
		r.offsets = append(r.offsets, offset)
	}
	if offset != end {
		return damaged("the frames end at offset %d, want %d", offset, end)
	}
	return nil
}

// Size implements [Data].
func (r *reader) Size() int64 { return r.size }

// ReadAt implements [Data]. It returns nothing from a damaged block.
func (r *reader) ReadAt(p []byte, offset int64) (done int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("reading compressed data at offset %d", offset)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for done < len(p) {
		if offset >= r.size {
			return done, io.EOF
		}
		if err := r.decode(offset / blockBytes); err != nil {
			return done, err
		}
		n := copy(p[done:], r.block[offset%blockBytes:])
		done, offset = done+n, offset+int64(n)
	}
	return done, nil
}

// decode fills block. It is called with mu held.
func (r *reader) decode(number int64) error {
	if r.number == number {
		return nil
	}
	if r.decoder == nil {
		r.decoder, _ = zstd.NewReader(nil, // the options are valid
			zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(blockBytes),
			zstd.WithDecodeAllCapLimit(true))
		r.block = make([]byte, min(blockBytes, r.size))
	}
	r.number = -1
	length := int(r.offsets[number+1] - r.offsets[number])
	r.frame = slices.Grow(r.frame[:0], length)[:length]
	if err := readFull(r.stored, r.frame, r.offsets[number]); err != nil {
		return err
	}
	want := int(min(blockBytes, r.size-number*blockBytes))
	block, err := r.decoder.DecodeAll(r.frame, r.block[:0:want]) // the capacity limits the output
	if err != nil {
		return damaged("frame %d: %v", number, err)
	}
	if len(block) != want {
		return damaged("frame %d has %d plain bytes, want %d", number, len(block), want)
	}
	r.block, r.number = append(r.block[:0], block...), number // block may be a new buffer
	return nil
}

// Close implements [Data].
func (r *reader) Close() error { return r.stored.Close() }

// readFull fills p. If the stored data ends early, it returns a DamageError instead of io.EOF,
// which a caller would mistake for the end of the plain data.
func readFull(stored Data, p []byte, offset int64) error {
	n, err := stored.ReadAt(p, offset)
	switch {
	case n == len(p):
		return nil
	case err == nil || errors.Is(err, io.EOF):
		return damaged("it ends at offset %d, want %d bytes", offset+int64(n), stored.Size())
	}
	return err
}
