package persist

import (
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/vfs"
)

// scratch is the [hooks.Scratch] of a store.
type scratch struct {
	store *Store
	// isUsed is true once a state machine has asked for the scratch space.
	isUsed              atomic.Bool
	bytes, claimedBytes atomic.Int64
	// reads is the I/O budget of the reads for which a caller waits. It is separate, so that they do
	// not queue behind background reads.
	reads *iobudget.Budget

	mu sync.Mutex
	// files contains the scratch files that have not been deleted. It is nil once the store is closed.
	// Guarded by mu.
	files map[*scratchFile]bool
}

func newScratch(s *Store) *scratch {
	return &scratch{store: s, reads: iobudget.New(), files: map[*scratchFile]bool{}}
}

// UseScratch implements [hooks.ScratchStorage].
func (m *member) UseScratch() hooks.Scratch {
	m.store.scratch.isUsed.Store(true)
	return m.store.scratch
}

// Claim implements [hooks.Scratch].
func (s *scratch) Claim(deltaBytes int64) { s.claimedBytes.Add(deltaBytes) }

// Size implements [hooks.Scratch].
func (s *scratch) Size() int64 { return s.bytes.Load() }

// IsShort implements [hooks.Scratch].
func (s *scratch) IsShort() bool {
	return s.store.usableBytes() < s.storeReserve()+s.claimedBytes.Load()
}

// storeReserve returns the part of the store's own reserve that snapshots have not used yet.
func (s *scratch) storeReserve() int64 {
	r := s.store.room.Load()
	return r.ownReserve(s.store.logRoom.snapshotBytes.Load() - r.snapshotBytes)
}

// Create implements [hooks.Scratch].
func (s *scratch) Create() (hooks.ScratchFile, error) {
	name := hooks.ScratchName(s.store.opts.randomNonZero())
	f := &scratchFile{scratch: s, path: filepath.Join(s.store.dir, name)}
	f.syncing = make(chan struct{}, 1)
	var err error
	if f.file, err = s.store.opts.fs.Create(f.path); err != nil {
		return nil, fmt.Errorf("persist: creating a scratch file: %w", err)
	}
	if !s.add(f) {
		f.delete()
		return nil, ErrClosed
	}
	return f, nil
}

// add records a new file. It returns false if the store is closed.
func (s *scratch) add(f *scratchFile) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files != nil {
		s.files[f] = true
	}
	return s.files != nil
}

// close deletes the remaining files. It is called after the store's background work has ended.
func (s *scratch) close() {
	s.mu.Lock()
	files := s.files
	s.files = nil
	s.mu.Unlock()
	for f := range files {
		f.delete()
	}
}

// checkRoom returns an error if an append would take space that the store needs.
func (s *scratch) checkRoom(bytes int64, isUrgent bool) error {
	kept := s.storeReserve()
	if isUrgent {
		kept = 2 * s.store.opts.SegmentBytes
	}
	if s.store.usableBytes()-bytes < kept {
		return fmt.Errorf("%w, except for the reserve of the store", syscall.ENOSPC)
	}
	return nil
}

// A scratchFile is a [hooks.ScratchFile].
type scratchFile struct {
	scratch *scratch
	path    string
	file    vfs.File
	size    atomic.Int64
	// synced is the size at the last sync. The goroutine that appends owns it.
	synced int64
	// syncing contains an element while a sync runs.
	syncing chan struct{}
}

// Append implements [hooks.ScratchFile].
func (f *scratchFile) Append(data []byte, isUrgent bool) error {
	bytes := int64(len(data))
	err := f.scratch.checkRoom(bytes, isUrgent)
	if err == nil {
		_, err = f.file.WriteAt(data, f.size.Load())
	}
	if err != nil {
		return fmt.Errorf("persist: writing %s: %w", f.path, err)
	}
	f.scratch.bytes.Add(bytes)
	if size := f.size.Add(bytes); size-f.synced >= iobudget.BytesMax {
		f.startSync(size - f.synced)
		f.synced = size
	}
	return nil
}

// startSync waits for the previous sync, and starts the next one in the background. The data need
// not be durable. But without syncs, the kernel would write a large backlog at once, and the log
// would wait behind it.
func (f *scratchFile) startSync(bytes int64) {
	f.syncing <- struct{}{}
	go func() {
		_ = f.scratch.store.snapshots.Writes.Run(bytes, f.file.Sync) // a read detects lost data
		<-f.syncing
	}()
}

// Read implements [hooks.ScratchFile].
func (f *scratchFile) Read(data []byte, offset int64, isBackground bool) error {
	budget, bytes := f.scratch.reads, int64(0) // size zero, so a large read cannot block others
	if isBackground {
		budget, bytes = f.scratch.store.reads, int64(len(data))
	}
	return budget.Run(bytes, func() error {
		if _, err := f.file.ReadAt(data, offset); err != nil {
			return fmt.Errorf("persist: reading %s: %w", f.path, err)
		}
		return nil
	})
}

// Remove implements [hooks.ScratchFile].
func (f *scratchFile) Remove() {
	s := f.scratch
	s.store.background.start(func() {
		f.delete()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.files, f)
	})
}

func (f *scratchFile) delete() {
	f.syncing <- struct{}{}
	defer func() { <-f.syncing }()
	_ = f.file.Close() // nothing needs the data any more
	if err := f.scratch.store.opts.fs.Remove(f.path); err != nil && !vfs.IsGone(err) {
		f.scratch.store.logger.Warn("cannot delete a scratch file", "file", f.path, "error", err)
	}
	f.scratch.bytes.Add(-f.size.Load())
}
