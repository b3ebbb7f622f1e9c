package transfer

import (
	"cmp"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
)

// blockBytes is the size of the blocks in which a stream's writer passes its data on. It is also
// the size of a part if the request names none.
const blockBytes = 512 << 10

// ErrStreamed is the error that a stream's writer returns, even after the last part, because no
// snapshot was saved.
var ErrStreamed = errors.New("the snapshot was sent to a client, and not saved")

var errStreamEnded = errors.New("the snapshot has ended early: start again")

// A Stream passes a snapshot from the state machine to one client, without a file. It serves a
// backup if the disk has no room for a snapshot. One goroutine writes it, and any goroutine may
// call its other methods.
type Stream struct {
	// ID is the client's number for the stream.
	ID uint64
	// AcceptsCompressed reports whether the client has asked for compressed data.
	AcceptsCompressed bool

	blocks chan stream.Part
	ending sync.Once
	ended  chan struct{} // closed by End
	err    error         // set before ended is closed

	// meta is set before the first block. next is the block that is being filled, and is owned by
	// the writer.
	meta node.SnapshotMeta
	next stream.Part
	// isAwaited is true if the snapshot is complete, but the client has not read all its parts.
	isAwaited atomic.Bool

	mu locks.Mutex
	// source is nil after Release. Guarded by mu.
	source *stream.Source
	idle   *time.Timer
}

// NewStream returns a stream that waits for its writer.
func NewStream(id uint64, acceptsCompressed bool) *Stream {
	s := &Stream{
		ID: id, AcceptsCompressed: acceptsCompressed,
		blocks: make(chan stream.Part), ended: make(chan struct{}),
	}
	s.source = &stream.Source{Next: s.receive}
	return s
}

// Begin returns the writer of the stream.
func (s *Stream) Begin(meta node.SnapshotMeta) node.SnapshotWriter {
	s.meta = meta
	return s
}

// Write implements [node.SnapshotWriter]. It waits for the client.
func (s *Stream) Write(p []byte) (written int, err error) {
	for written < len(p) {
		if len(s.next.Data) == blockBytes && !s.send() {
			return written, ErrStreamed
		}
		n := min(len(p)-written, blockBytes-len(s.next.Data))
		s.next.Data = append(s.next.Data, p[written:written+n]...)
		written += n
	}
	return written, nil
}

// Commit implements [node.SnapshotWriter].
func (s *Stream) Commit() (handle any, err error) {
	s.next.IsLast = true
	s.isAwaited.Store(true)
	if !s.send() {
		s.isAwaited.Store(false)
	}
	return nil, ErrStreamed
}

// Abort implements [node.SnapshotWriter].
func (s *Stream) Abort() { s.End(errStreamEnded) }

// send reports whether the client has taken the next block.
func (s *Stream) send() bool {
	select {
	case s.blocks <- s.next:
		s.next = stream.Part{}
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

// Release ends the stream, and frees its memory.
func (s *Stream) Release() {
	s.Abort()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.source = nil
	s.isAwaited.Store(false)
	if s.idle != nil {
		s.idle.Stop()
	}
}

// HasEnded reports whether the stream has no further parts for its client.
func (s *Stream) HasEnded() bool {
	select {
	case <-s.ended:
		return !s.isAwaited.Load()
	default:
		return false
	}
}

// Read waits for a part. A request for zero bytes gets a whole block.
func (s *Stream) Read(r stream.Request) (meta node.SnapshotMeta, part stream.Part, err error) {
	if r.Bytes == 0 {
		r.Done = r.Offset
	}
	r.Bytes = min(cmp.Or(r.Bytes, blockBytes), stream.RequestBytesMax)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.source == nil {
		return meta, part, errStreamEnded
	}
	if s.idle != nil {
		s.idle.Stop()
	}
	part, err = s.source.Append(nil, r)
	s.idle = time.AfterFunc(readTimeout, s.Release)
	if err != nil {
		return meta, part, err
	}
	if part.IsLast && r.Done == r.Offset {
		s.isAwaited.Store(false)
	}
	return s.meta, part, nil
}

// receive waits for the next block.
func (s *Stream) receive() (stream.Part, error) {
	select {
	case block := <-s.blocks:
		return block, nil
	case <-s.ended:
		return stream.Part{}, s.err
	}
}
