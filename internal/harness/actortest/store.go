package actortest

import (
	"bytes"
	"fmt"
	"io/fs"
	"math"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
)

// A Store is a Store of one member whose faults a test controls. It survives the member's actors.
type Store struct {
	Incarnation node.Incarnation

	mu sync.Mutex
	// Guarded by mu.
	Storage *testStorage // the newest, open or not
	Durable *node.MemoryLog

	// Wrap, if set, puts something between the node and its log.
	Wrap func(*node.MemoryLog) node.Log
	// Slow: syncs wait for Complete.
	Slow bool
	// HasBacklog: slow syncs are due to a backlog.
	HasBacklog bool
	// WriteAge is that of the store's current write.
	WriteAge time.Duration
	// Loses: writes that were not synced are lost when the actor stops.
	Loses bool
	// Errors that are returned when they are not nil.
	SyncErr, CreateErr, WriteErr, CommitErr, OpenErr, ReadErr error
	// Readers counts the open readers of snapshots, Writers the writers neither committed nor
	// aborted.
	Readers, Writers int
	// Replaces: a snapshot is gone as soon as the log has another one.
	Replaces bool
	// Committed are the handles of the snapshots that became durable and were not dropped.
	Committed map[any]bool
	// Want has entries released, and Pinned is what they take.
	Want   func(node.Index)
	Pinned int64
	// The disk has 100 MiB and DiskAdded. It is nearly full if DiskUsed is above 90 MiB.
	DiskAdded, DiskUsed int64
}

// NewStore returns an empty store without faults.
func NewStore(incarnation node.Incarnation) *Store {
	return &Store{Incarnation: incarnation}
}

// Open implements Store.
func (s *Store) Open(group string, id node.ID) (node.Storage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Storage != nil && s.Storage.Open {
		return nil, fmt.Errorf("opening member %d of group %q: %w", id, group, node.ErrInUse)
	}
	log := s.Durable
	if log == nil {
		log = node.NewMemoryLog(s.Incarnation)
	}
	log = log.Clone()
	s.Storage = &testStorage{store: s, Memory: log, NodeLog: log, Open: true}
	if s.Wrap != nil {
		s.Storage.NodeLog = s.Wrap(log)
	}
	return s.Storage, nil
}

// Set changes the faults.
func (s *Store) Set(change func(*Store)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s)
}

// Complete completes the n oldest syncs that wait, as one. It tells how many there were.
func (s *Store) Complete(n int) int {
	s.mu.Lock()
	storage := s.Storage
	waiting := storage.Waiting[:min(n, len(storage.Waiting))]
	storage.Waiting = storage.Waiting[len(waiting):]
	if len(waiting) == 0 {
		s.mu.Unlock()
		return 0
	}
	last := waiting[len(waiting)-1]
	s.Durable = last.log
	err := s.SyncErr
	s.mu.Unlock()
	last.Done(last.Seq, err)
	return len(waiting)
}

// Waiting returns the number of syncs that wait for [Store.Complete].
func (s *Store) Waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.Storage.Waiting)
}

type testStorage struct {
	store   *Store
	Memory  *node.MemoryLog
	NodeLog node.Log
	// Guarded by store.mu.
	Open    bool
	Waiting []waitingSync
}

type waitingSync struct {
	Seq  uint64
	log  *node.MemoryLog // as it will be durable
	Done func(uint64, error)
}

func (s *testStorage) Log() node.Log { return s.NodeLog }

func (s *testStorage) Sync(seq uint64, done func(uint64, error)) bool {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	switch {
	case s.store.Slow:
		s.Waiting = append(s.Waiting, waitingSync{seq, s.Memory.Clone(), done})
		return false
	case s.store.SyncErr != nil:
		err := s.store.SyncErr
		go done(seq, err)
		return false
	}
	s.store.Durable = s.Memory
	if s.store.Loses {
		s.store.Durable = s.Memory.Clone()
	}
	return true
}

func (s *testStorage) ReadEntries(lo, hi node.Index, bytesMax int) ([]node.Entry, error) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	if s.store.ReadErr != nil {
		return nil, s.store.ReadErr
	}
	if lo < s.Memory.FirstIndex() {
		return nil, nil
	}
	return s.Memory.Entries(lo, min(hi, s.Memory.LastIndex()+1), bytesMax)
}

func (s *testStorage) CreateSnapshot(node.SnapshotMeta) (node.SnapshotWriter, error) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	if s.store.CreateErr != nil {
		return nil, s.store.CreateErr
	}
	s.store.Writers++
	return &testWriter{store: s.store}, nil
}

func (s *testStorage) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	if s.store.OpenErr != nil {
		return nil, s.store.OpenErr
	}
	if s.store.Replaces && s.NodeLog.Snapshot().Handle != meta.Handle {
		return nil, fs.ErrNotExist
	}
	s.store.Readers++
	return &testReader{bytes.NewReader(meta.Handle.(*memory.Snapshot).Data), s.store}, nil
}

func (s *testStorage) DropSnapshot(handle any) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	if !s.store.Committed[handle] {
		panic("a snapshot is dropped that there is not")
	}
	delete(s.store.Committed, handle)
}

func (s *testStorage) OnCompactionNeeded(want func(node.Index)) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	s.store.Want = want
}

func (s *testStorage) OnFailure(func(error)) {}

func (s *testStorage) Stats() node.StorageStats {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	return node.StorageStats{
		RetainedBytes: s.store.Pinned, DiskBytes: 100<<20 + s.store.DiskAdded,
		DiskFreeBytes:  100<<20 + s.store.DiskAdded - s.store.DiskUsed,
		DiskNearlyFull: s.store.DiskUsed > 90<<20,
	}
}

func (s *testStorage) Close() error {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	s.Open = false
	return nil
}

type testWriter struct {
	memory.SnapshotWriter
	store  *Store
	closed bool
}

func (w *testWriter) Write(p []byte) (int, error) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if w.store.WriteErr != nil {
		return 0, w.store.WriteErr
	}
	return w.SnapshotWriter.Write(p)
}

func (w *testWriter) Commit() (any, error) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if w.store.CommitErr != nil {
		return nil, w.store.CommitErr
	}
	w.close()
	handle, err := w.SnapshotWriter.Commit()
	if w.store.Committed == nil {
		w.store.Committed = map[any]bool{}
	}
	w.store.Committed[handle] = true
	return handle, err
}

func (w *testWriter) Abort() {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	w.close()
}

// close is called with store.mu held.
func (w *testWriter) close() {
	if !w.closed {
		w.closed = true
		w.store.Writers--
	}
}

type testReader struct {
	*bytes.Reader
	store *Store
}

func (r *testReader) Close() error {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	r.store.Readers--
	return nil
}

// ForgetfulLog withholds the entries below an index, as a log does that keeps only recent ones in
// memory.
type ForgetfulLog struct {
	*node.MemoryLog
	InMemory node.Index
}

func (l *ForgetfulLog) Entries(lo, hi node.Index, bytesMax int) ([]node.Entry, error) {
	if lo < l.InMemory {
		return nil, node.ErrNotInMemory
	}
	return l.MemoryLog.Entries(lo, hi, bytesMax)
}

// BrokenLog returns err, if it is set, from the writes that have already been made.
type BrokenLog struct {
	*node.MemoryLog
	Err error
}

func (l *BrokenLog) Append(entries []node.Entry) error {
	if err := l.MemoryLog.Append(entries); err != nil {
		return err
	}
	return l.Err
}

func (l *BrokenLog) Compact(meta node.SnapshotMeta, through node.Index) error {
	if err := l.MemoryLog.Compact(meta, through); err != nil {
		return err
	}
	return l.Err
}

// These methods implement [hooks.SharedStorage], on a disk that is never full.

func (*testStorage) WritesAlone() bool            { return true }
func (*testStorage) IsCrowded() bool              { return false }
func (*testStorage) Room() (_, _ int64)           { return math.MaxInt64, math.MaxInt64 }
func (*testStorage) NeedRoom(int64) (isFull bool) { return false }
func (*testStorage) IsFull() bool                 { return false }
func (*testStorage) HasOpenedFull() bool          { return false }

func (s *testStorage) HasBacklog(time.Duration) bool { return s.store.HasBacklog }
func (s *testStorage) WriteAge() time.Duration       { return s.store.WriteAge }

// Stored makes a snapshot durable behind the member's back, and returns its handle.
func (s *Store) Stored(tb testing.TB) any {
	tb.Helper()
	w, err := s.Storage.CreateSnapshot(node.SnapshotMeta{})
	if err != nil {
		tb.Fatal(err)
	}
	handle, err := w.Commit()
	if err != nil {
		tb.Fatal(err)
	}
	return handle
}
