package archive

import (
	"errors"
	"path/filepath"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/vfs"
)

const (
	// A file is full at an eighth of its history, within these bounds. Deleting the oldest file
	// then leaves a history most of its commands, however many histories share the budget.
	fileBytesMin, fileBytesMax = 32 << 10, 8 << 20
	// uncachedBytesMin is the size from which a write bypasses the page cache, which halves the CPU
	// time of a busy history.
	uncachedBytesMin = 64 << 10
)

var errNoRoom = errors.New("the volume has no space to spare")

// An Archive is the [hooks.Archive] of one run of a member.
type Archive struct {
	dir    *Dir
	member *member
	// Guarded by member.writing.

	// last takes the next blocks, unless it is nil or deleted. synced is its size at the last sync.
	last   *file
	synced int64
	// needsDirSync is true after a change of the directory. hasFailed is true after a failed write.
	needsDirSync, hasFailed bool
}

var _ hooks.Archive = (*Archive)(nil)

// change calls f, unless the store is closed or a later run of the member has opened the archive.
func (a *Archive) change(f func()) {
	a.dir.Run(func() {
		a.member.writing.Lock()
		defer a.member.writing.Unlock()
		a.dir.mu.Lock()
		isCurrent := a.member.current == a
		a.dir.mu.Unlock()
		if isCurrent {
			f()
		}
	})
}

// Append implements [hooks.Archive].
func (a *Archive) Append(blocks []*block.Block) (count int) {
	a.change(func() {
		for count < len(blocks) {
			written, err := a.fillFile(blocks[count:])
			if count += written; !a.check(err) {
				break
			}
		}
		a.dir.Trim(a.dir.Limits())
	})
	return count
}

// fillFile writes blocks until the newest file is full, and returns their number.
func (a *Archive) fillFile(blocks []*block.Block) (count int, err error) {
	d, m := a.dir, a.member
	d.mu.Lock()
	room := min(max(m.bytes/8, fileBytesMin), fileBytesMax)
	if a.last != nil && !a.last.isDeleted {
		room -= a.last.size
	}
	d.mu.Unlock()
	var bytes int64
	for ; count < len(blocks) && (count == 0 || bytes < room); count++ {
		bytes += int64(block.SealedBytes(len(blocks[count].Data)))
	}
	if !d.makeRoom(max(bytes, countedBytesMin)) {
		return 0, errNoRoom
	}
	sealed := make([][]byte, count)
	for k := range sealed {
		sealed[k] = blocks[k].Seal(m.key)
	}
	isFull := bytes >= room
	err = a.use(&blocks[0].Header, func(opened vfs.File) (int64, error) {
		return bytes, a.write(opened, sealed, bytes, isFull)
	})
	if err != nil {
		return 0, err
	}
	if isFull {
		a.last = nil
	}
	return count, nil
}

// use opens the newest file, or creates one that begins with the block next, and calls write. After
// an error, the file has its former size.
func (a *Archive) use(next *block.Header, write func(vfs.File) (added int64, _ error)) error {
	d, m := a.dir, a.member
	open := d.FS.OpenWritable
	if !a.holdLast() {
		if err := d.FS.MkdirAll(a.path()); err != nil {
			return err
		}
		a.begin(next)
		open = d.FS.Create
	}
	f, added := a.last, int64(0)
	opened, err := open(f.path)
	if err == nil {
		if added, err = write(opened); err != nil {
			_ = opened.Truncate(f.size) // a reader ignores the rest anyway
		}
		err = errors.Join(err, opened.Close())
	}
	d.mu.Lock()
	f.isBusy = false
	if err == nil {
		d.grow(m, max(f.size+added, countedBytesMin)-f.countedBytes())
		f.size += added
	}
	d.mu.Unlock()
	if f.size == 0 {
		d.deleteFrom(m, f.first)
	}
	return err
}

// holdLast marks the newest file as busy, and reports whether there is one.
func (a *Archive) holdLast() bool {
	a.dir.mu.Lock()
	defer a.dir.mu.Unlock()
	if a.last == nil || a.last.isDeleted {
		return false
	}
	a.last.isBusy = true
	return true
}

// begin adds a busy file to the member, which does not exist yet.
func (a *Archive) begin(first *block.Header) {
	d, m := a.dir, a.member
	d.deleteFrom(m, first.First) // the member may rebuild its state from the log
	d.mu.Lock()
	defer d.mu.Unlock()
	n := name{key: m.key, first: first.First, time: uint64(first.Time), ownBytes: m.ownBytes}
	a.last = &file{name: n, path: filepath.Join(a.path(), n.String()), isBusy: true}
	a.synced, a.needsDirSync = 0, true
	d.add(m, a.last)
}

func (a *Archive) path() string { return filepath.Join(a.dir.Store, Subdir) }

// write appends sealed blocks to the newest file.
func (a *Archive) write(opened vfs.File, sealed [][]byte, bytes int64, isFull bool) error {
	offset, writes := a.last.size, a.dir.Writes
	end := offset + bytes
	uncached, isUncached := opened.(vfs.UncachedFile)
	isUncached = isUncached && bytes >= uncachedBytesMin &&
		writes.Run(bytes, func() error { return uncached.WriteUncached(sealed, offset) }) == nil
	for k := 0; !isUncached && k < len(sealed); k++ {
		if _, err := opened.WriteAt(sealed[k], offset); err != nil {
			return err
		}
		offset += int64(len(sealed[k]))
	}
	// Without these syncs, the kernel would write a large backlog at once, ahead of the log.
	if !isFull && (isUncached || end-a.synced < iobudget.BytesMax) {
		return nil
	}
	unsynced := end - a.synced
	a.synced = end
	return writes.Run(unsynced, opened.Sync)
}

// Cut implements [hooks.Archive].
func (a *Archive) Cut() {
	a.change(func() {
		a.endFile()
		a.syncNames()
	})
}

// Clear implements [hooks.Archive].
func (a *Archive) Clear() {
	a.change(func() {
		a.last, a.needsDirSync = nil, a.needsDirSync || a.Extent().First != 0
		a.dir.deleteFrom(a.member, 0)
		a.syncNames()
	})
}

func (a *Archive) syncNames() {
	if a.needsDirSync {
		err := a.dir.Writes.Run(0, func() error { return a.dir.FS.SyncDir(a.path()) })
		if a.needsDirSync = err != nil; err != nil {
			a.warn(err)
		}
	}
}

// endFile syncs the newest file, and lets no more blocks into it.
func (a *Archive) endFile() {
	d, f := a.dir, a.last
	if f != nil && f.size > a.synced && a.holdLast() {
		opened, err := d.FS.OpenWritable(f.path)
		if err == nil {
			err = errors.Join(d.Writes.Run(f.size-a.synced, opened.Sync), opened.Close())
		}
		if err != nil {
			a.warn(err)
		}
		d.mu.Lock()
		f.isBusy = false
		d.mu.Unlock()
	}
	a.last = nil
}

// check reports whether a write has succeeded. A failure ends the file, because the next blocks may
// follow a hole, or the file may be unusable.
func (a *Archive) check(err error) bool {
	if err != nil {
		a.warn(err)
		a.endFile()
	}
	a.hasFailed = err != nil
	return err == nil
}

// warn logs the first of a series of failures.
func (a *Archive) warn(err error) {
	if !a.hasFailed {
		a.dir.Warn("cannot write the history: subscribers may get a gap", "dir", a.dir.Store,
			"error", err)
	}
	a.hasFailed = true
}
