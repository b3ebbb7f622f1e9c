package session

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
)

// readTable reads the table of a snapshot. A compressed file of some KiB can expand to gigabytes,
// so the size of the file bounds nothing. A first pass therefore checks the table without keeping
// its results, and only a well-formed table gets the memory that it declares.
func readTable(encoded *io.SectionReader) (*Table, error) {
	if _, err := decodeTable(newTableReader(encoded, false)); err != nil {
		return nil, err
	}
	return decodeTable(newTableReader(encoded, true))
}

// A tableReader reads an encoded table as a stream. After an error, all numbers are zero.
type tableReader struct {
	encoded  *io.SectionReader
	buffered *bufio.Reader
	// left counts the bytes that are not decoded yet.
	left int64
	// keeps is false in the first pass, which only validates the table and discards the results.
	keeps bool
	// onData, if it is set, gets the positions of the term and the data of each result with data.
	onData func(term, data span)
	// err is the first error.
	err error
}

// A span contains the bytes of an encoded table in the range [lo, hi).
type span struct{ lo, hi int64 }

// offset returns the number of decoded bytes.
func (r *tableReader) offset() int64 { return r.encoded.Size() - r.left }

func newTableReader(encoded *io.SectionReader, keeps bool) *tableReader {
	r := &tableReader{encoded: encoded, left: encoded.Size(), keeps: keeps}
	r.buffered = bufio.NewReader(r.rest())
	return r
}

// require marks the table as malformed unless a condition holds.
func (r *tableReader) require(isValid bool) {
	if !isValid && r.err == nil {
		r.err = errTable
	}
}

func (r *tableReader) next() uint64 {
	number, _ := r.nextPadded()
	return number
}

// nextPadded reads a number, and counts the padding bytes at its end.
func (r *tableReader) nextPadded() (number uint64, padding int) {
	if r.err != nil {
		return 0, 0
	}
	start, err := r.buffered.Peek(int(min(r.left, binary.MaxVarintLen64)))
	if err != nil {
		r.fail(err)
		return 0, 0
	}
	number, size := binary.Uvarint(start)
	if r.require(size > 0); r.err != nil {
		return 0, 0
	}
	r.skip(int64(size))
	return number, size - uvarintBytes(number)
}

// bytes reads length bytes. If keeps is false, it skips them and returns nil.
func (r *tableReader) bytes(length uint64) []byte {
	if r.require(length <= uint64(r.left)); r.err != nil {
		return nil
	}
	if !r.keeps {
		r.skip(int64(length))
		return nil
	}
	data := make([]byte, length)
	if _, err := io.ReadFull(r.buffered, data); err != nil {
		r.fail(err)
	}
	r.left -= int64(length)
	return data
}

// skip skips length bytes, without reading those that are not buffered.
func (r *tableReader) skip(length int64) {
	r.left -= length
	if length <= int64(r.buffered.Buffered()) {
		_, _ = r.buffered.Discard(int(length)) // cannot fail: the bytes are buffered
	} else {
		r.buffered.Reset(r.rest())
	}
}

func (r *tableReader) rest() io.Reader {
	return io.NewSectionReader(r.encoded, r.offset(), r.left)
}

func (r *tableReader) fail(err error) {
	r.err = fmt.Errorf("raft: reading the sessions of a snapshot: %w", err)
}
