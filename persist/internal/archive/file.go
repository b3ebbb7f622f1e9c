package archive

import (
	"fmt"
	"path/filepath"
	"sync/atomic"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

const (
	// Subdir is the directory of a store that contains the files.
	Subdir     = "history"
	nameFormat = "%016x-%016x-%016x-%x.hist"
	// countedBytesMin is the least that a file counts towards the limits, which bounds their
	// number.
	countedBytesMin = 16 << 10
)

// A name contains the parts of a file's name.
type name struct {
	key node.Incarnation
	// first is the index of the file's first command, and time its time in nanoseconds.
	first node.Index
	time  uint64
	// ownBytes is the size that the member had beside the shared budget. A store needs it before
	// the member opens.
	ownBytes int64
}

func (n name) String() string {
	return fmt.Sprintf(nameFormat, uint64(n.key), uint64(n.first), n.time, n.ownBytes)
}

func parseName(text string) (n name, ok bool) {
	_, err := fmt.Sscanf(text, "%16x-%16x-%16x-%x.hist", (*uint64)(&n.key), (*uint64)(&n.first),
		&n.time, &n.ownBytes)
	return n, err == nil && n.ownBytes >= 0 && text == n.String()
}

// A file is a part of a member's history.
type file struct {
	name
	path string
	// hint is where the last read has ended, or nil.
	hint atomic.Pointer[hint]
	// isReported is true once its damage was logged.
	isReported atomic.Bool

	// Guarded by the mutex of the Dir.

	size int64
	// isBusy is true while the file is open for writing, so that Windows could not delete it.
	isBusy, isDeleted bool
}

// A hint records that the blocks before offset have no index above last.
type hint struct {
	last   node.Index
	offset int64
}

func (f *file) countedBytes() int64 { return max(f.size, countedBytesMin) }

// list returns the files of the store in a directory, ordered by key and index. It omits the files
// that it cannot open.
func list(fs vfs.FS, store string) (files []*file) {
	dir := filepath.Join(store, Subdir)
	names, _ := fs.ReadDir(dir) // there is no directory before the first write
	for _, text := range names {
		n, ok := parseName(text)
		if !ok {
			continue
		}
		f := &file{name: n, path: filepath.Join(dir, text)}
		if opened, err := fs.Open(f.path); err == nil {
			f.size, _ = opened.Size()
			_ = opened.Close()
			files = append(files, f)
		}
	}
	return files
}
