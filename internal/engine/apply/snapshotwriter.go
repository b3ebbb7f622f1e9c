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
	"example.com/raftactor/node"
)

// A snapshotWriterActor writes a view of the machine to the storage, reports SnapshotEnded, and
// stops.
type snapshotWriterActor struct {
	storage node.Storage
	member  *actor.PID
	meta    node.SnapshotMeta
	header  []byte
	view    machine.View
	// isStopping: the member stops, so the snapshot is not needed.
	isStopping *atomic.Bool
	pacer      pacer
}

func (s *snapshotWriterActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		start := time.Now()
		handle, bytes, err := s.write()
		s.view, s.header = nil, nil // a parent still refers to its last child
		s.meta.Handle = handle
		ctx.Send(s.member, &SnapshotEnded{s.meta, err, bytes, time.Since(start)})
		ctx.Stop(ctx.Self())
	}
}

func (s *snapshotWriterActor) write() (handle any, bytes int64, err error) {
	writer, err := s.storage.CreateSnapshot(s.meta)
	if err != nil {
		_ = s.releaseView()
		return nil, 0, fmt.Errorf("raft: creating the snapshot at %d: %w", s.meta.Index, err)
	}
	defer writer.Abort()
	written := &errorRecordingWriter{to: writer, isStopping: s.isStopping, pacer: s.pacer}
	err = CallMachine("WriteTo", func() error {
		if _, err := written.Write(s.header); err != nil {
			return err
		}
		_, err := s.view.WriteTo(written)
		return err
	})
	released := s.releaseView()
	if written.err != nil {
		return nil, 0, fmt.Errorf("raft: writing the snapshot at %d: %w", s.meta.Index, written.err)
	}
	if err = cmp.Or(err, released); err != nil {
		return nil, 0, fmt.Errorf("raft: writing the machine's state to the snapshot at %d: %w",
			s.meta.Index, err)
	}
	if handle, err = writer.Commit(); err != nil {
		return nil, 0, fmt.Errorf("raft: making the snapshot at %d durable: %w", s.meta.Index, err)
	}
	return handle, written.bytes, nil
}

// releaseView releases the view before the snapshot is committed, so that a panic leaves no
// snapshot.
func (s *snapshotWriterActor) releaseView() error {
	return CallMachine("Release", func() error {
		s.view.Release()
		return nil
	})
}

// An errorRecordingWriter records the errors of the storage, to distinguish them from those of the
// machine. Its writes are paced, and fail when the member stops. A view with long work between its
// writes makes empty ones, which show the member that the snapshot does not hang.
type errorRecordingWriter struct {
	to         io.Writer
	isStopping *atomic.Bool
	pacer      pacer
	bytes      int64
	err        error
}

func (w *errorRecordingWriter) Write(p []byte) (int, error) {
	if w.isStopping.Load() {
		return 0, errStopping
	}
	w.pacer.pause()
	defer w.pacer.resume()
	n, err := w.to.Write(p)
	w.bytes += int64(n)
	if err != nil && w.err == nil {
		w.err = err
	}
	return n, err
}

var errStopping = errors.New("raft: the member is stopping")
