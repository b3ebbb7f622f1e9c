package snapshots

import (
	"io"
	"sync"
	"time"

	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

const (
	// stallTime is the time without a write after which a snapshot counts as stalled.
	stallTime = time.Minute
	// stallChecks is the number of progress checks per stallTime. The writer counts checks instead
	// of reading the clock, so that a suspended process reports no stall.
	stallChecks = 6
	// watchedWriteBytes is the largest single write to the storage. Larger writes are split, so
	// that they show progress and are not mistaken for a stall.
	watchedWriteBytes = 1 << 20
)

// snapshotStalled notifies the raft actor that writing the snapshot at index has stalled. A zero
// index means that the stall is over.
type snapshotStalled struct{ index node.Index }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's dead letter log.
func (snapshotStalled) IgnoreDeadLetterLogging() {}

// reportStalls wraps writer so that the member is notified when the snapshot hangs. A member takes
// one snapshot at a time, so a hanging snapshot lets the log grow without bound. The caller must
// call Abort, even after Commit.
func reportStalls(
	writer node.SnapshotWriter, index node.Index, member *mailbox.Mailbox,
) node.SnapshotWriter {
	w := &watchedWriter{SnapshotWriter: writer, member: member, index: index}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(stallTime/stallChecks, w.check)
	return w
}

// A watchedWriter is a snapshot writer that detects stalls. It uses its own timer instead of the
// member's ticks, so the detection costs nothing while no snapshot is being written.
type watchedWriter struct {
	node.SnapshotWriter
	member *mailbox.Mailbox
	index  node.Index

	mu sync.Mutex // also keeps the snapshotStalled messages in order
	// The fields below are guarded by mu.

	// timer schedules the next check. It does not run during a stall, and is nil after Abort.
	timer *time.Timer
	// checks counts the checks since the last write.
	checks    int
	isStalled bool
}

// Write implements [node.SnapshotWriter]. An empty write stores nothing, but counts as progress.
func (w *watchedWriter) Write(p []byte) (written int, err error) {
	w.recordProgress()
	for written < len(p) && err == nil {
		var n int
		part := p[written:min(len(p), written+watchedWriteBytes)]
		if n, err = w.SnapshotWriter.Write(part); n < len(part) && err == nil {
			err = io.ErrShortWrite
		}
		written += n
		w.recordProgress()
	}
	return written, err
}

// Abort implements [node.SnapshotWriter], and stops the stall detection.
func (w *watchedWriter) Abort() {
	w.SnapshotWriter.Abort()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer != nil {
		w.endStall()
		w.timer.Stop()
		w.timer = nil
	}
}

func (w *watchedWriter) recordProgress() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checks = 0
	w.endStall()
}

// endStall reports the end of a stall, if there is one, and restarts the checks. The caller must
// hold mu.
func (w *watchedWriter) endStall() {
	if w.isStalled {
		w.isStalled = false
		w.member.PostUserMessage(snapshotStalled{})
		w.timer.Reset(stallTime / stallChecks)
	}
}

func (w *watchedWriter) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checks++
	switch {
	case w.timer == nil:
	case w.checks <= stallChecks: // one extra check, as the first may come right after a write
		w.timer.Reset(stallTime / stallChecks)
	default:
		w.isStalled = true
		w.member.PostUserMessage(snapshotStalled{w.index})
	}
}
