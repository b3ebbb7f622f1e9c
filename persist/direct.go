package persist

import (
	"errors"
	"sync"
	"syscall"

	"example.com/raftactor/persist/internal/vfs"
)

// A small write through the page cache, including its sync, costs 50% more CPU than a direct write.
// But large writes and all reads are faster with the cache, and open(2) advises against mixing
// direct and cached I/O. A segment is therefore in one of two modes. It switches to direct writes
// after a series of small batches without a read, and back to the page cache before the next read
// or large batch.
//
// The sync is the same in both modes, so durability does not depend on the mode.

// directAfterDefault is the length of that series. Each switch drops the segment from the cache.
const directAfterDefault = 64

// directWrites tracks whether a segment uses direct writes or the page cache.
type directWrites struct {
	// after is the number of small batches after which the segment switches to direct writes. Zero
	// means never. It is constant.
	after int

	mu sync.Mutex
	// Guarded by mu.

	// writer is nil while the segment uses the page cache.
	writer vfs.DirectWriter
	// series counts the small batches since the last read or large batch.
	series int
	// isUnsupported reports that direct I/O is unavailable or untested on this file system, or that
	// it has rejected a write.
	isUnsupported bool
}

// writeSynced writes whole blocks, and makes them durable. One goroutine calls it.
func (g *logSegment) writeSynced(blocks []byte, at int64) error {
	isWritten, err := g.direct.write(blocks, at)
	if !isWritten && err == nil {
		_, err = g.file.WriteAt(blocks, at)
	}
	if err == nil {
		err = g.file.Sync()
	}
	if err == nil && !isWritten && g.mu.TryLock() { // no read is in progress
		defer g.mu.Unlock()
		g.direct.beginIfDue(g.file)
	}
	return err
}

// readAt is called with mu held for reading.
func (g *logSegment) readAt(data []byte, at int64) error {
	if err := g.direct.end(); err != nil {
		return err
	}
	_, err := g.file.ReadAt(data, at)
	return err
}

// write writes a batch directly if the segment is in that mode and the batch is small. If isWritten
// is false, the caller must write the batch through the page cache.
func (d *directWrites) write(blocks []byte, at int64) (isWritten bool, err error) {
	if len(blocks) > vfs.DirectBytesMax {
		return false, d.end()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.series++; d.writer == nil {
		return false, nil
	}
	n, err := d.writer.WriteAt(blocks, at)
	if n == 0 && errors.Is(err, syscall.EINVAL) {
		d.isUnsupported = true
		return false, d.endLocked()
	}
	return true, err
}

// beginIfDue switches to direct writes if the series of small batches is long enough. The file must
// be synced, and no read may be in progress.
func (d *directWrites) beginIfDue(file vfs.File) {
	d.mu.Lock()
	defer d.mu.Unlock()
	isDue := d.after > 0 && d.series >= d.after && !d.isUnsupported
	if f, ok := file.(vfs.DirectFile); ok && isDue {
		writer, err := f.OpenDirect()
		d.writer, d.isUnsupported = writer, err != nil
	}
}

// end switches back to the page cache. It waits for a direct write that is in progress.
func (d *directWrites) end() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.endLocked()
}

func (d *directWrites) endLocked() (err error) {
	if d.writer != nil {
		err = d.writer.Close()
	}
	d.writer, d.series = nil, 0
	return err
}
