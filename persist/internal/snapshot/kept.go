package snapshot

import (
	"io/fs"
	"path/filepath"
	"sync"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/persist/internal/vfs"
)

// A member keeps the snapshot of a backup for a minute after each request, because a client may
// repeat a request whose reply was lost. If an open file kept that snapshot, a backup of a thousand
// groups would use up the descriptors of the process. So the directory counts the readers of each
// snapshot, and delays its deletion. A reader can then close its file between two reads.

// users counts the readers of snapshots. The zero value is empty, and safe for concurrent use.
type users struct {
	mu     sync.Mutex
	byName map[string]usage // guarded by mu
}

type usage struct {
	readers int
	// isRemoved is true if the file is being deleted, or will be after its last reader.
	isRemoved bool
}

// update changes the usage of a snapshot, and returns the result.
func (u *users) update(name string, change func(*usage)) usage {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byName == nil {
		u.byName = map[string]usage{}
	}
	changed := u.byName[name]
	change(&changed)
	if u.byName[name] = changed; changed == (usage{}) {
		delete(u.byName, name)
	}
	return changed
}

// A keptFile is the file of a complete snapshot, which stays in the directory until Close. It reads
// within the directory's budget, and is safe for concurrent use.
type keptFile struct {
	dir  *Dir
	name string

	mu       sync.Mutex
	file     vfs.File // guarded by mu; nil while the file is not open
	isClosed bool     // guarded by mu
}

// keep returns the file of a snapshot, unless the snapshot has been removed.
func (d *Dir) keep(name string) (*keptFile, error) {
	now := d.users.update(name, func(u *usage) {
		if !u.isRemoved {
			u.readers++
		}
	})
	if now.isRemoved {
		return nil, &fs.PathError{Op: "open", Path: filepath.Join(d.dir, name), Err: fs.ErrNotExist}
	}
	f := &keptFile{dir: d, name: name}
	if _, err := f.open(); err != nil {
		_ = f.Close() // it is not open
		return nil, err
	}
	return f, nil
}

// open returns the open file, and opens it if necessary.
func (f *keptFile) open() (vfs.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isClosed {
		return nil, fs.ErrClosed
	}
	if f.file == nil {
		file, err := f.dir.fs.Open(filepath.Join(f.dir.dir, f.name))
		if err != nil {
			return nil, err
		}
		f.file = file
	}
	return f.file, nil
}

func (f *keptFile) Size() (int64, error) {
	file, err := f.open()
	if err != nil {
		return 0, err
	}
	return file.Size()
}

func (f *keptFile) ReadAt(p []byte, off int64) (n int, err error) {
	file, err := f.open()
	if err != nil {
		return 0, err
	}
	err = f.dir.Reads.Run(int64(len(p)), func() (err error) {
		n, err = file.ReadAt(p, off)
		return err
	})
	return n, err
}

// suspend closes the file until the next read.
func (f *keptFile) suspend() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file != nil {
		_ = f.file.Close() // it was only read
		f.file = nil
	}
}

func (f *keptFile) Close() error {
	f.mu.Lock()
	wasClosed := f.isClosed
	f.isClosed = true
	f.mu.Unlock()
	if wasClosed {
		return fs.ErrClosed
	}
	f.suspend()
	left := f.dir.users.update(f.name, func(u *usage) { u.readers-- })
	if left.isRemoved && left.readers == 0 {
		f.dir.RemoveUnused(f.name)
	}
	return nil
}

// A keptReader is the reader of a keptFile.
type keptReader struct {
	*reader
	kept *keptFile
}

var _ hooks.SuspendableReader = keptReader{}

// Suspend implements [hooks.SuspendableReader]. After the last chunk, it also frees the buffer.
func (r keptReader) Suspend() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kept.suspend()
	if r.number == chunksOf(r.size)-1 {
		r.chunk, r.number = nil, -1
	}
}
