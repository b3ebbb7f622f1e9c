package stream

import (
	"errors"
	"fmt"
)

// RequestBytesMax limits the part that a request may ask for.
const RequestBytesMax = 1 << 20

// A Request asks for a part of a stream.
type Request struct {
	Offset, Bytes int64
	// Done is the offset before which the reader needs no bytes any more.
	Done int64
}

// A Part is the reply to a [Request]. Only a part with IsLast is shorter than requested.
type Part struct {
	Data   []byte
	IsLast bool
}

// ErrOutOfRange matches the error of a request for bytes that a [Source] cannot serve.
var ErrOutOfRange = errors.New("invalid range")

// A Source serves parts in any order from data that is produced only once, from its start to its
// end. It produces blocks when they are requested, and keeps them until the reader is done with
// them. It is not safe for concurrent use.
type Source struct {
	// Next returns the next block, which then belongs to the source.
	Next func() (Part, error)

	// blocks contain the bytes from start up to end.
	blocks     [][]byte
	start, end int64
	isComplete bool
}

// Append appends the requested bytes to data.
func (s *Source) Append(data []byte, r Request) (Part, error) {
	for r.Done <= s.end && len(s.blocks) > 0 && s.start+int64(len(s.blocks[0])) <= r.Done {
		s.start += int64(len(s.blocks[0]))
		s.blocks[0], s.blocks = nil, s.blocks[1:]
	}
	if r.Bytes <= 0 || r.Bytes > RequestBytesMax || r.Offset < s.start ||
		r.Offset-s.start > WindowBytesMax+2*RequestBytesMax {
		return Part{}, fmt.Errorf("%w: %d bytes at offset %d, in a stream that is at %d",
			ErrOutOfRange, r.Bytes, r.Offset, s.start)
	}
	end := r.Offset + r.Bytes
	for s.end < end && !s.isComplete {
		block, err := s.Next()
		if err != nil {
			return Part{}, err
		}
		s.blocks, s.isComplete = append(s.blocks, block.Data), block.IsLast
		s.end += int64(len(block.Data))
	}
	at := s.start
	for _, block := range s.blocks {
		size := int64(len(block))
		if from, to := max(r.Offset-at, 0), min(end-at, size); from < to {
			data = append(data, block[from:to]...)
		}
		at += size
	}
	return Part{Data: data, IsLast: s.isComplete && end >= s.end}, nil
}
