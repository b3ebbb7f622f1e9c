package snapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/vfs"
)

var errEnded = errors.New("persist: the snapshot has been committed or aborted")

// A writer writes a snapshot to a temporary file, which gets its final name when it is durable and
// has been read back. Only one goroutine uses it at a time.
type writer struct {
	dir    *Dir
	name   string // without a suffix
	file   vfs.File
	header Header
	// offset is the file offset of the current chunk. The file is durable up to the offset synced.
	offset, synced int64
	// chunk is the current chunk, preceded by room for its checksum. size is the length of the
	// state before it.
	chunk []byte
	size  int64
	// err is the first error, or errEnded. It is final.
	err       error
	committed bool
}

// Create creates a snapshot. Several can be written at once, even for the same member and index.
func (d *Dir) Create(owner Owner, meta node.SnapshotMeta) (node.SnapshotWriter, error) {
	h := Header{StoreID: d.storeID, Salt: d.Random(), Owner: owner, Meta: meta}
	if err := h.Validate(); err != nil {
		return nil, fmt.Errorf("persist: creating a snapshot: %w", err)
	}
	w := &writer{
		dir: d, name: owner.name(meta.Index, d.Random()), header: h,
		chunk: make([]byte, checksumBytes, checksumBytes+ChunkBytes),
	}
	w.do("creating", func() error {
		return d.retry(func() (err error) {
			w.file, err = d.fs.Create(w.path(TemporarySuffix))
			return err
		})
	})
	if w.err != nil {
		return nil, w.err
	}
	if w.write(h.append(nil)); w.err != nil {
		w.Abort()
		return nil, w.err
	}
	return w, nil
}

// retry repeats an operation that failed because the disk is full, if MakeRoom frees some space.
func (d *Dir) retry(operation func() error) error {
	err := operation()
	if vfs.IsFull(err) && d.MakeRoom != nil && d.MakeRoom() {
		return operation()
	}
	return err
}

func (w *writer) path(suffix string) string { return filepath.Join(w.dir.dir, w.name+suffix) }

// do runs an operation, unless one has failed before.
func (w *writer) do(name string, operation func() error) {
	if w.err != nil {
		return
	}
	if err := operation(); err != nil {
		w.err = fmt.Errorf("persist: %s the snapshot %s: %w", name, w.path(TemporarySuffix), err)
	}
}

func (w *writer) write(b []byte) {
	w.do("writing", func() error {
		if w.dir.TakeRoom != nil && !w.dir.TakeRoom(int64(len(b))) {
			return fmt.Errorf("%w, except for the reserve of the log", syscall.ENOSPC)
		}
		return w.dir.retry(func() error {
			return w.dir.copies.Run(0, func() error {
				_, err := w.file.WriteAt(b, w.offset)
				return err
			})
		})
	})
	w.offset += int64(len(b))
}

// flush writes the current chunk, unless it is empty.
func (w *writer) flush() {
	state := w.chunk[checksumBytes:]
	if len(state) == 0 {
		return
	}
	if w.size == 0 && compress.HasMagic(state) {
		w.markCompressed()
	}
	sum := checksum(state, w.header.Salt, uint64(w.size/ChunkBytes))
	binary.LittleEndian.PutUint32(w.chunk, sum)
	w.write(w.chunk)
	w.size, w.chunk = w.size+int64(len(state)), w.chunk[:checksumBytes]
	if w.offset-w.synced >= w.dir.syncBytes {
		w.sync()
	}
}

func (w *writer) sync() {
	w.do("syncing", func() error { return w.dir.Writes.Run(w.offset-w.synced, w.file.Sync) })
	w.synced = w.offset
}

// markCompressed replaces the header, which was written before it was known that the state is
// compressed.
func (w *writer) markCompressed() {
	w.header.IsCompressed, w.offset = true, 0
	w.write(w.header.append(nil))
}

// Write implements [node.SnapshotWriter].
func (w *writer) Write(p []byte) (int, error) {
	done := 0
	for w.err == nil && done < len(p) {
		n := min(len(p)-done, cap(w.chunk)-len(w.chunk))
		w.chunk = append(w.chunk, p[done:done+n]...)
		done += n
		if len(w.chunk) == cap(w.chunk) {
			w.flush()
		}
	}
	return done, w.err
}

// Commit implements [node.SnapshotWriter].
func (w *writer) Commit() (any, error) {
	w.flush()
	w.write(appendFooter(nil, w.header.Salt, w.size))
	w.sync()
	w.do("reading back", func() error { return w.dir.readBack(w.file) })
	w.do("closing", w.file.Close)
	// After a crash, the file has either its temporary or its final name. When the store is next
	// opened, it deletes the file if no record refers to it.
	w.do("renaming", func() error {
		return w.dir.fs.Rename(w.path(TemporarySuffix), w.path(Suffix))
	})
	w.do("syncing the directory of", func() error {
		err := w.dir.fs.SyncDir(w.dir.dir)
		if err != nil && w.dir.onFailure != nil {
			w.dir.onFailure(fmt.Errorf("persist: syncing the directory of snapshots: %w", err))
		}
		return err
	})
	if w.err != nil {
		w.Abort()
		return nil, w.err
	}
	w.committed, w.err = true, errEnded
	return w.name + Suffix, nil
}

// readBack checks all checksums of a synced file, which is about to replace the log. It does not
// return a DamageError, which would advise a repair, because the store itself is intact.
func (d *Dir) readBack(file vfs.File) error {
	vfs.DropCache(file)
	var r *reader
	err := d.Writes.Run(0, func() (err error) {
		r, err = newReader(file)
		return err
	})
	for from := int64(0); err == nil && from < r.size; from += iobudget.BytesMax {
		to := min(from+iobudget.BytesMax, r.size)
		err = d.Writes.Run(to-from, func() error { return r.verifyChunks(from, to) })
	}
	if err == nil {
		err = r.verifyCompression() // from the cache
	}
	if damage, ok := errors.AsType[*format.DamageError](err); ok {
		err = fmt.Errorf("it is not as it was written, at offset %d: %s",
			damage.Offset, damage.Detail)
	}
	if err != nil {
		return fmt.Errorf("%w; the file is discarded: check the disk and the memory", err)
	}
	return nil
}

// Abort implements [node.SnapshotWriter]. If the file cannot be deleted now, the store deletes it
// when it is next opened.
func (w *writer) Abort() {
	if w.committed {
		return
	}
	if w.err == nil {
		w.err = errEnded
	}
	_ = w.file.Close() // again, if Commit has failed
	_ = w.dir.remove(w.name + TemporarySuffix)
}
