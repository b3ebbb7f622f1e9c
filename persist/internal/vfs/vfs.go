package vfs

import (
	"errors"
	"io"

	"example.com/raftactor/internal/platform/oserror"
)

// ErrLocked is the error of [FS.Lock] for a lock that another process holds.
var ErrLocked = errors.New("locked by another process")

// An FS is a file system. It is safe for concurrent use. Its errors match those of package os.
//
// Its users follow the rules of Windows on all systems: they close a writable file before they
// rename or remove it, they never replace an open file, and they reuse the name of a removed file
// only after its last reader has closed it.
type FS interface {
	// MkdirAll makes a directory and its parents, for the user only and durably.
	MkdirAll(dir string) error
	// Create makes a file for reading and writing, for the user only. If it exists, that is an
	// error.
	Create(name string) (File, error)
	// OpenWritable opens a file for reading and writing.
	OpenWritable(name string) (File, error)
	// Open opens a file for reading.
	Open(name string) (File, error)
	// Rename renames a file, and replaces a file that has the new name.
	Rename(old, new string) error
	// Remove removes the name of a file. Open readers can keep reading.
	Remove(name string) error
	// ReadDir returns the names in a directory, in order.
	ReadDir(dir string) ([]string, error)
	// SyncDir makes the names in a directory durable.
	SyncDir(dir string) error
	// Lock locks a file until it is closed or the process ends, and creates it if necessary. It
	// does not wait: see [ErrLocked].
	Lock(name string) (io.Closer, error)
	// BootID returns an id that changes when the host boots, or "" if unknown.
	BootID() string
}

// A File is an open file. Reads may be concurrent.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Size returns the length in bytes.
	Size() (int64, error)
	// Truncate sets the length. Added bytes are zeros, and their disk space is preallocated if the
	// system supports that.
	Truncate(size int64) error
	// Sync makes the content and the length durable, but not the name.
	Sync() error
}

// IsFull reports whether an operation failed because the disk, or the quota of the user, is full.
func IsFull(err error) bool { return oserror.IsFull(err) }
