package persist

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/vfs"
)

// endSyncInterval is the time by which the end file on the disk may lag behind the log.
const endSyncInterval = time.Second

// An endFile records how far the log is durable, so that recovery can distinguish a damaged end of
// the log from a torn one. The writer overwrites it between the sync of a batch and the
// acknowledgement. The file is thus never ahead of the log, and the acknowledgement need not wait
// for its sync: the page cache preserves the record if the process ends, and after a power loss an
// older record is still a valid lower bound.
type endFile struct {
	// file is nil until recovery has opened it.
	file vfs.File
	// buffer is owned by the writer.
	buffer [format.EndBytes]byte
	// isDirty reports that the file has been written since its last sync began.
	isDirty atomic.Bool
	// syncer is the goroutine that syncs the file. It ends after the writer.
	syncer sync.WaitGroup
}

// openEndFile opens or creates the end file. It is called before the next segment begins. The
// directory sync for that segment also makes the end file's name durable. found is nil if the log
// has had no end file so far.
func (s *Store) openEndFile(found *replay.EndFile) error {
	name := filepath.Join(s.dir, format.EndName)
	var err error
	if found != nil {
		err = s.endFile.reopen(s.opts.fs, name, found)
	} else {
		err = s.endFile.create(s.opts.fs, name, s.wal.storeID)
		for vfs.IsFull(err) && s.pool.release() {
			err = s.endFile.create(s.opts.fs, name, s.wal.storeID)
		}
	}
	if err != nil {
		return fmt.Errorf("persist: preparing %s: %w", name, err)
	}
	return nil
}

// create creates the file. It first removes a file that an interrupted attempt has left, because
// that file's name might never become durable.
func (e *endFile) create(disk vfs.FS, name string, storeID uint64) (err error) {
	if err := e.close(); err != nil {
		return err
	}
	if err := disk.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if e.file, err = disk.Create(name); err != nil {
		return err
	}
	return e.writeWhole(format.End{StoreID: storeID})
}

// reopen opens the file, and replaces its invalid records.
func (e *endFile) reopen(disk vfs.FS, name string, found *replay.EndFile) (err error) {
	if e.file, err = disk.OpenWritable(name); err != nil {
		return err
	}
	if !found.IsFirstValid {
		return e.writeWhole(found.End)
	}
	return e.write(found.End)
}

func (e *endFile) writeWhole(end format.End) error {
	content := make([]byte, format.EndFileBytes)
	format.End{StoreID: end.StoreID}.Put(content)
	end.PutCopies(content[format.EndOffset:])
	if _, err := e.file.WriteAt(content, 0); err != nil {
		return err
	}
	return e.file.Sync()
}

func (e *endFile) write(end format.End) error {
	end.PutCopies(e.buffer[:])
	_, err := e.file.WriteAt(e.buffer[:], format.EndOffset)
	e.isDirty.Store(true)
	return err
}

func (e *endFile) close() (err error) {
	e.syncer.Wait()
	if e.file != nil {
		err = e.file.Close()
	}
	e.file = nil
	return err
}

// recordEnd records the newest batch, which is durable. Only then may the batch be acknowledged.
func (s *Store) recordEnd() error {
	w := s.wal
	end := format.End{StoreID: w.storeID, Segment: w.segment.number, Sequence: w.position.Sequence}
	if err := s.endFile.write(end); err != nil {
		return fmt.Errorf("persist: writing %s: %w", format.EndName, err)
	}
	return nil
}

// syncEndFile makes the newest record durable. It may run concurrently with the writer.
func (s *Store) syncEndFile() {
	if s.failure() != nil || !s.endFile.isDirty.Swap(false) {
		return
	}
	if err := s.endFile.file.Sync(); err != nil {
		s.fail(fmt.Errorf("persist: syncing %s: %w", format.EndName, err))
	}
}

// keepEndFileSynced syncs the end file regularly, until the writer has ended.
func (s *Store) keepEndFileSynced() {
	ticker := time.NewTicker(endSyncInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			s.opts.idle.Hold()
			s.syncEndFile()
		case <-s.done:
			return
		}
	}
}
