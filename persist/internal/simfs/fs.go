package simfs

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"example.com/raftactor/persist/internal/vfs"
)

// An FS is a simulated file system. It is safe for concurrent use.
type FS struct {
	// ops is held during each operation that changes the file system, including its hooks. Lock it
	// before mu.
	ops sync.Mutex
	mu  sync.Mutex // guards all below

	owner   uint64
	boot    uint64
	allowed Outcome
	limit   int64 // the capacity in bytes for all files, or 0 for no limit
	origin  func() string

	dirs    []string  // sorted; never changed in place, because images share it
	names   namespace // the current names
	durable namespace // the names that certainly survive a power loss
	dirOps  []DirOp   // the operations from durable to names; never changed in place
	files   []*file   // sorted by id
	nextID  uint64

	handles []*handle       // the open ones
	locked  map[uint64]bool // the files with a lock
	// hasUnixRules lifts the rules of Windows for open files.
	hasUnixRules bool

	hook   func(Op)
	inject func(Op) *Fault
	number int
	counts [kinds]int
}

var _ vfs.FS = (*FS)(nil)

// New returns a file system with the directories "." and "/".
func New() *FS {
	return &FS{
		owner: newOwner(), boot: 1, allowed: AllOutcomes, dirs: []string{".", "/"},
		nextID: 1,
	}
}

// SetOutcomes sets the possible outcomes of an unsynced sector after a power loss. Old and Newest
// are always possible. The default is [AllOutcomes]. Images inherit it.
func (f *FS) SetOutcomes(allowed Outcome) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.allowed = allowed
}

// SetLimit limits the total size of all files, including removed files that are still open. A write
// beyond the limit writes the bytes that fit, and fails with ENOSPC. Zero means no limit. Images
// inherit the limit.
func (f *FS) SetLimit(bytes int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.limit = bytes
}

// BootID implements [vfs.FS]. A power loss changes it.
func (f *FS) BootID() string { return "boot-" + strconv.FormatUint(f.boot, 10) }

// file returns a file for reading, or nil if it is gone.
func (f *FS) file(id uint64) *file {
	if i, found := f.fileIndex(id); found {
		return f.files[i]
	}
	return nil
}

// writable returns a file that this image may change. It first copies a file that is shared with
// other images.
func (f *FS) writable(id uint64) *file {
	i, _ := f.fileIndex(id)
	if f.files[i].owner != f.owner {
		f.files[i] = f.files[i].own(f.owner)
	}
	return f.files[i]
}

func (f *FS) fileIndex(id uint64) (int, bool) {
	return slices.BinarySearchFunc(f.files, id, func(file *file, id uint64) int {
		if file.id < id {
			return -1
		}
		return int(min(file.id-id, 1))
	})
}

// used returns the bytes of all files.
func (f *FS) used() (bytes int64) {
	for _, file := range f.files {
		if f.isOpen(file.id) || slices.ContainsFunc(f.names,
			func(e dirEntry) bool { return e.id == file.id }) {
			bytes += file.size
		}
	}
	return bytes
}

// Info describes a file.
type Info struct {
	Name string
	Size int64
}

// Files returns all files, by path.
func (f *FS) Files() []Info {
	f.mu.Lock()
	defer f.mu.Unlock()
	files := make([]Info, len(f.names))
	for i, e := range f.names {
		files[i] = Info{e.name, f.file(e.id).size}
	}
	return files
}

// String lists the files with their sizes, for the messages of tests.
func (f *FS) String() string {
	var text strings.Builder
	for _, file := range f.Files() {
		text.WriteString(file.Name + " " + strconv.FormatInt(file.Size, 10) + "\n")
	}
	return text.String()
}
