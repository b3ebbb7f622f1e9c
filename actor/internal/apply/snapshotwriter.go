package apply

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// A Destination receives a snapshot.
type Destination struct {
	Writer node.SnapshotWriter
	// IsCompressed asks for compressed data.
	IsCompressed bool
	// IsBackup is true if the data goes to a client instead of the storage. It then contains no
	// results of sessions.
	IsBackup bool
}

// A snapshotWriterActor writes a view of the state machine to the storage, reports SnapshotEnded,
// and stops.
type snapshotWriterActor struct {
	create func(node.SnapshotMeta) (Destination, error)
	member *actor.PID
	meta   node.SnapshotMeta
	// idleFrom is passed on as SnapshotEnded.IdleFrom.
	idleFrom node.Index
	header   []byte
	view     machine.View
	// isStopping is true once the member stops, so that the snapshot is no longer needed.
	isStopping *atomic.Bool
	pacer      pacer
	tokens     cpuTokens
	// awaitHistory returns when the results that the snapshot covers are durable. It may be nil.
	awaitHistory func()
}

func (s *snapshotWriterActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		start := time.Now()
		ended := &SnapshotEnded{Meta: s.meta, IdleFrom: s.idleFrom}
		ended.Err = s.write(ended)
		ended.Took = time.Since(start)
		s.view, s.header = nil, nil // free the memory: a parent keeps its last child alive
		ctx.Send(s.member, ended)
		ctx.Stop(ctx.Self())
	}
}

// write writes the snapshot, and records its handle and its sizes in ended.
func (s *snapshotWriterActor) write(ended *SnapshotEnded) error {
	to, err := s.create(s.meta)
	if err != nil {
		_ = s.releaseView()
		return fmt.Errorf("raft: creating the snapshot at %d: %w", s.meta.Index, err)
	}
	writer := to.Writer
	defer writer.Abort()
	if to.IsBackup {
		if s.header, err = session.WithoutResults(s.header); err != nil {
			_ = s.releaseView()
			return err
		}
	}
	// The pacer comes after the compression, so the time to compress counts as work.
	written := &errorRecordingWriter{
		to: writer, isStopping: s.isStopping, pacer: s.pacer, token: tokenHolder{tokens: s.tokens},
	}
	plainBytes, err := written.fill(to.IsCompressed, s.writePlain)
	released := s.releaseView()
	if written.err != nil {
		return fmt.Errorf("raft: writing the snapshot at %d: %w", s.meta.Index, written.err)
	}
	if err = cmp.Or(err, released); err != nil {
		return fmt.Errorf("raft: writing the machine's state to the snapshot at %d: %w",
			s.meta.Index, err)
	}
	if s.awaitHistory != nil {
		s.awaitHistory()
	}
	handle, err := writer.Commit()
	if err != nil {
		return fmt.Errorf("raft: making the snapshot at %d durable: %w", s.meta.Index, err)
	}
	ended.Meta.Handle, ended.Bytes, ended.StoredBytes = handle, plainBytes, written.bytes
	return nil
}

func (s *snapshotWriterActor) writePlain(w io.Writer) error {
	return CallMachine("WriteTo", func() error {
		if _, err := w.Write(s.header); err != nil {
			return err
		}
		_, err := s.view.WriteTo(w)
		return err
	})
}

// releaseView releases the view before the snapshot is committed, so that a panic leaves no
// snapshot.
func (s *snapshotWriterActor) releaseView() error {
	return CallMachine("Release", func() error {
		s.view.Release()
		return nil
	})
}

// An errorRecordingWriter records the errors of the storage, to distinguish them from errors of the
// state machine. Its writes are paced, and fail when the member stops. A view that works for long
// between its writes also makes empty writes, which show the member that the snapshot does not
// hang.
type errorRecordingWriter struct {
	to         io.Writer
	isStopping *atomic.Bool
	pacer      pacer
	token      tokenHolder
	bytes      int64
	err        error
}

// smallWriteBytes is the size below which a write keeps the CPU token, because passing it on would
// cost more than the write.
const smallWriteBytes = 4 << 10

// fill calls write to produce all data of the snapshot, and returns the uncompressed size.
func (w *errorRecordingWriter) fill(isCompressed bool, write func(io.Writer) error) (int64, error) {
	w.resume()
	defer w.token.release()
	return compress.Write(w, isCompressed, write)
}

// resume is called before each piece of the state machine's work.
func (w *errorRecordingWriter) resume() {
	w.token.take()
	w.pacer.resume()
}

func (w *errorRecordingWriter) Write(p []byte) (int, error) {
	if w.isStopping.Load() {
		return 0, errStopping
	}
	isSliceOver := w.pacer.endPiece()
	if isSliceOver || len(p) >= smallWriteBytes {
		w.token.release()
	}
	if isSliceOver {
		w.pacer.pause()
	}
	defer w.resume()
	n, err := w.to.Write(p)
	w.bytes += int64(n)
	if err != nil && w.err == nil {
		w.err = err
	}
	return n, err
}

var errStopping = errors.New("raft: the member is stopping")
