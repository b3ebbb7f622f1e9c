package node

import (
	"errors"
	"io"
)

// ErrInUse is the error of a store for a member that is already open.
var ErrInUse = errors.New("raft: storage in use: stop the other actor of this member first")

// A Storage is the durable state of one member: a log and snapshots. The driver uses it; the node
// uses only the log. Unless stated otherwise, only the goroutine that calls [Node.Step] uses it.
//
// A wrapper around one of the library's storages should have a method Unwrap() Storage, so that the
// optional features of the wrapped storage remain available.
type Storage interface {
	// Log returns the node's log.
	Log() Log
	// Sync makes the staged writes of the log durable. It returns true if they are durable already.
	// Otherwise it returns without waiting for the disk, and later calls done with seq, or with the
	// seq of a later Sync: one call may answer several. The call may come from any goroutine, even
	// before Sync has returned. done does not block. An error is final.
	Sync(seq uint64, done func(seq uint64, err error)) bool
	// ReadEntries reads entries in the range [lo, hi) from the disk. It returns at least one entry,
	// and exceeds bytesMax only with a single entry. The result is empty if the entries were
	// compacted or truncated. An error is final. ReadEntries may wait for the disk. Any goroutine
	// may call it.
	ReadEntries(lo, hi Index, bytesMax int) ([]Entry, error)
	// CreateSnapshot creates a new snapshot. Any goroutine may call it and use the result. An error
	// from it or from the [SnapshotWriter], such as a full disk, affects only this snapshot.
	CreateSnapshot(meta SnapshotMeta) (SnapshotWriter, error)
	// OpenSnapshot opens a durable snapshot. Any goroutine may call it and use the result. The
	// snapshot is readable until it is closed, even if a newer one has replaced it. If an error
	// from OpenSnapshot or from the [SnapshotReader] matches syscall.EBADMSG, the snapshot counts
	// as damaged.
	OpenSnapshot(meta SnapshotMeta) (SnapshotReader, error)
	// DropSnapshot deletes a durable snapshot that the log does not use. It does not wait for the
	// disk. The store deletes all other unused snapshots when it opens again.
	DropSnapshot(handle any)
	// OnCompactionNeeded registers a function that the storage calls when old entries of this
	// member prevent it from deleting a file. The node should release the entries up to and
	// including through ([RequestCompaction]). The storage repeats the call while the reason lasts.
	// The call may come from any goroutine, and does not block.
	OnCompactionNeeded(want func(through Index))
	// OnFailure registers a function that the storage calls when it cannot write any more, even if
	// this member has no pending writes. The call may come from any goroutine, even before
	// OnFailure has returned. failed does not block.
	OnFailure(failed func(err error))
	// Stats returns the size of the storage. Any goroutine may call it, even after Close. It does
	// not wait for the disk.
	Stats() StorageStats
	// Close closes the storage. Staged writes without a sync may be lost. Close does not wait for
	// pending writes, but the member can be opened again only after them.
	Close() error
}

// StorageStats describes the storage of one member.
type StorageStats struct {
	// RetainedBytes is the size of the files that the store keeps because of this member's entries,
	// except for the current one.
	RetainedBytes int64
	// DiskBytes is the size of the store's file system, and DiskFreeBytes its free space. Both are
	// zero if they are unknown.
	DiskBytes, DiskFreeBytes int64
	// DiskNearlyFull reports whether the store is about to run out of space for its log or its
	// snapshots.
	DiskNearlyFull bool
}

// A SnapshotWriter writes the data of a snapshot.
type SnapshotWriter interface {
	io.Writer
	// Commit makes the snapshot durable and returns its handle, which is comparable. The older
	// snapshot stays until the log replaces it.
	Commit() (handle any, err error)
	// Abort deletes the data. It has no effect after Commit.
	Abort()
}

// A SnapshotReader reads the data of a snapshot.
type SnapshotReader interface {
	io.ReaderAt
	io.Closer
	// Size returns the length of the data in bytes.
	Size() int64
}
