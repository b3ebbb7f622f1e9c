package transfer

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/raftactor/internal/locks"
	"example.com/raftactor/node"
)

// streamPartBytes is the size of a part of a stream. [Recycle] ignores parts of this size.
const streamPartBytes = partBytes / 2

// ErrStreamed is the error of a stream's writer, also after the last part: no snapshot was saved.
var ErrStreamed = errors.New("the snapshot was sent to a client, and not saved")

var errStreamEnded = errors.New("the snapshot has ended early: start again")

// A Stream passes a snapshot from the machine to one client, without a file. It serves a backup if
// the disk has no room for a snapshot. One goroutine writes it, and any may call Read and End.
type Stream struct {
	// ID is the client's number for the stream.
	ID uint64

	parts  chan Part
	ending sync.Once
	ended  chan struct{} // closed by End
	err    error         // set before ended is closed

	// next is the part that is being filled. Owned by the writer.
	next Part

	mu locks.Mutex
	// last is the part that was read last, for a repeated request. Guarded by mu.
	last Part
}

// A Part is a part of a [Stream].
type Part struct {
	Meta   node.SnapshotMeta
	Offset int64
	Data   []byte
	IsLast bool
}

// End returns the offset after the part.
func (p Part) End() int64 { return p.Offset + int64(len(p.Data)) }

// NewStream returns a stream that waits for its writer.
func NewStream(id uint64) *Stream {
	return &Stream{ID: id, parts: make(chan Part), ended: make(chan struct{})}
}

// Begin returns the writer of the stream.
func (s *Stream) Begin(meta node.SnapshotMeta) node.SnapshotWriter {
	s.next.Meta = meta
	return s
}

// Write implements [node.SnapshotWriter]. It waits for the client.
func (s *Stream) Write(p []byte) (written int, err error) {
	for written < len(p) {
		if len(s.next.Data) == streamPartBytes && !s.send() {
			return written, ErrStreamed
		}
		n := min(len(p)-written, streamPartBytes-len(s.next.Data))
		s.next.Data = append(s.next.Data, p[written:written+n]...)
		written += n
	}
	return written, nil
}

// Commit implements [node.SnapshotWriter].
func (s *Stream) Commit() (handle any, err error) {
	s.next.IsLast = true
	s.send()
	return nil, ErrStreamed
}

// Abort implements [node.SnapshotWriter].
func (s *Stream) Abort() { s.End(errStreamEnded) }

// send reports whether the client has taken the next part.
func (s *Stream) send() bool {
	select {
	case s.parts <- s.next:
		s.next = Part{Meta: s.next.Meta, Offset: s.next.End()}
		return true
	case <-time.After(readTimeout):
		s.Abort()
	case <-s.ended:
	}
	return false
}

// End ends the stream. Reads of further parts return the first reason.
func (s *Stream) End(reason error) {
	s.ending.Do(func() {
		s.err = reason
		close(s.ended)
	})
}

// HasEnded reports whether the stream has no further parts.
func (s *Stream) HasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

// Read waits for the next part, or returns the last one again.
func (s *Stream) Read(offset int64) (Part, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case offset == s.last.Offset && s.last.Data != nil:
		return s.last, nil
	case offset != s.last.End():
		return Part{}, fmt.Errorf("offset %d in a stream that is at %d", offset, s.last.End())
	}
	select {
	case s.last = <-s.parts:
		return s.last, nil
	case <-s.ended:
		return Part{}, s.err
	}
}
