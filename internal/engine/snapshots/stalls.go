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
	// stallChecks is the number of checks in that time. The writer counts checks instead
	// of reading the clock, so that a suspended process reports no stall.
	stallChecks = 6
	// watchedWriteBytes limits a write to the storage, so that a large one shows its progress.
	watchedWriteBytes = 1 << 20
)

// snapshotStalled: the snapshot at index has stalled. With index zero, it has gone on or ended.
type snapshotStalled struct{ index node.Index }

func (snapshotStalled) IgnoreDeadLetterLogging() {}

// reportStalls returns a writer that reports to the member when the snapshot hangs. A member takes
// one snapshot at a time, so its log would grow for ever. The caller must call Abort, also after
// Commit.
func reportStalls(
	writer node.SnapshotWriter, index node.Index, member *mailbox.Mailbox,
) node.SnapshotWriter {
	w := &watchedWriter{SnapshotWriter: writer, member: member, index: index}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(stallTime/stallChecks, w.check)
	return w
}

// A watchedWriter has a timer of its own, so a member without a running snapshot has no work.
type watchedWriter struct {
	node.SnapshotWriter
	member *mailbox.Mailbox
	index  node.Index

	mu sync.Mutex // also keeps the reports in order
	// Guarded by mu.

	// timer is nil after the end, and does not run during a stall.
	timer *time.Timer
	// checks counts the checks since the last write.
	checks    int
	isStalled bool
}

// Write implements [node.SnapshotWriter]. An empty write only counts as progress.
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

// Abort implements [node.SnapshotWriter], and ends the watch.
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

// endStall is called with mu held.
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
	case w.checks <= stallChecks: // the first one may have followed a write at once
		w.timer.Reset(stallTime / stallChecks)
	default:
		w.isStalled = true
		w.member.PostUserMessage(snapshotStalled{w.index})
	}
}
