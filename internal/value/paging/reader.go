package paging

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
)

// ErrLost reports that the next page is not available: another member has answered, or this one is
// busy. Ask for the answer again.
var ErrLost = errors.New("the member has not continued its answer")

// IsPage reports whether a reply is a page.
func IsPage(reply []byte) bool {
	return len(reply) >= headerBytes && bytes.HasPrefix(reply, []byte(Tag))
}

// A Reader reads an answer.
type Reader struct {
	// query sends the request of a page.
	query func(request []byte) ([]byte, error)

	data             []byte
	transfer, number uint64
	// err follows the data.
	err error
}

// NewReader returns the answer that begins with a page.
func NewReader(first []byte, query func(request []byte) ([]byte, error)) *Reader {
	r := &Reader{query: query}
	r.accept(first)
	return r
}

// Read implements [io.Reader].
func (r *Reader) Read(p []byte) (int, error) {
	for len(r.data) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.number++
		request := binary.BigEndian.AppendUint64([]byte(RequestPage), r.transfer)
		var page []byte
		if page, r.err = r.query(binary.BigEndian.AppendUint64(request, r.number)); r.err == nil {
			r.accept(page)
		}
	}
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

// ReadAll returns the rest of the answer, which the caller must not change.
func (r *Reader) ReadAll() ([]byte, error) {
	if r.err == io.EOF {
		return r.data, nil
	}
	return io.ReadAll(r)
}

// Discard reads the rest of the answer, so that its transfer ends.
func (r *Reader) Discard() {
	if r.err == nil {
		_, _ = io.Copy(io.Discard, r)
	}
}

// Err returns the reason why pages are missing, or nil.
func (r *Reader) Err() error {
	if r.err == io.EOF {
		return nil
	}
	return r.err
}

func (r *Reader) accept(page []byte) {
	if !IsPage(page) || page[len(Tag)] > kindMore {
		r.err = ErrLost
		return
	}
	r.transfer, r.data = binary.BigEndian.Uint64(page[len(Tag)+1:]), page[headerBytes:]
	if page[len(Tag)] == kindLast {
		r.err = io.EOF
	}
}
