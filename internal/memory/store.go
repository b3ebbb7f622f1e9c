package memory

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// A Store keeps the logs of members in memory. It survives the actors that use it, but not the
// process. It is safe for concurrent use.
type Store struct {
	mu       sync.Mutex
	storages map[memberKey]*storage // guarded by mu
}

// NewStore returns an empty store.
func NewStore() *Store { return &Store{storages: map[memberKey]*storage{}} }

// Open returns the storage of a member. The first call for a member creates it. It returns an error
// that matches [node.ErrInUse] if the member is open.
func (s *Store) Open(group string, id node.ID) (node.Storage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := memberKey{group, id}
	member := s.storages[key]
	if member == nil {
		incarnation := max(1, node.Incarnation(rand.Uint64()))
		member = &storage{store: s, log: &memoLog{MemoryLog: node.NewMemoryLog(incarnation)}}
		s.storages[key] = member
	}
	if member.isOpen {
		return nil, fmt.Errorf("opening member %d of group %q: %w", id, group, node.ErrInUse)
	}
	member.isOpen = true
	member.starts++
	member.log.SetStart(node.NewStart(member.starts, rand.Uint32()))
	return member, nil
}

// Delete deletes a member, if it exists. If it is open, the error matches [node.ErrInUse].
func (s *Store) Delete(group string, id node.ID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := memberKey{group, id}
	if member := s.storages[key]; member != nil && member.isOpen {
		return fmt.Errorf("deleting member %d of group %q: %w", id, group, node.ErrInUse)
	}
	delete(s.storages, key)
	return nil
}

// A memoLog is a [node.MemoLog]. The memo records that the member's state has diverged. That record
// must survive a restart of the actor, because a snapshot of the wrong state does, too.
type memoLog struct {
	*node.MemoryLog
	memo []byte
}

func (l *memoLog) Memo() []byte { return l.memo }

func (l *memoLog) SetMemo(memo []byte) error {
	l.memo = memo
	return nil
}

// A storage is the [node.Storage] of one member. All writes count as durable at once.
type storage struct {
	store  *Store
	log    *memoLog
	isOpen bool   // guarded by store.mu
	starts uint32 // guarded by store.mu
}

func (s *storage) Log() node.Log                               { return s.log }
func (s *storage) Sync(uint64, func(uint64, error)) bool       { return true }
func (s *storage) DropSnapshot(any)                            {}
func (s *storage) OnCompactionNeeded(func(through node.Index)) {}
func (s *storage) OnFailure(func(error))                       {}
func (s *storage) Stats() node.StorageStats                    { return node.StorageStats{} }

func (s *storage) ReadEntries(lo, hi node.Index, _ int) ([]node.Entry, error) {
	return nil, fmt.Errorf("raft: memory store: reading %d to %d: all entries are in memory", lo,
		hi-1)
}

func (s *storage) CreateSnapshot(node.SnapshotMeta) (node.SnapshotWriter, error) {
	return &SnapshotWriter{}, nil
}

func (s *storage) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	snapshot, ok := meta.Handle.(*Snapshot)
	if !ok {
		return nil, fmt.Errorf("raft: memory store: opening the snapshot at %d: no such snapshot",
			meta.Index)
	}
	return NewSnapshotReader(snapshot.Data), nil
}

func (s *storage) Close() error {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	s.isOpen = false
	return nil
}

// A Snapshot is the handle of a snapshot.
type Snapshot struct{ Data []byte }

// A SnapshotWriter implements [node.SnapshotWriter].
type SnapshotWriter struct {
	data      []byte
	isAborted bool
}

// Write appends to the data.
func (w *SnapshotWriter) Write(p []byte) (int, error) {
	w.data = append(w.data, p...)
	return len(p), nil
}

// Commit returns the snapshot.
func (w *SnapshotWriter) Commit() (any, error) {
	if w.isAborted {
		return nil, errors.New("raft: memory store: committing an aborted snapshot")
	}
	return &Snapshot{w.data}, nil
}

// Abort drops the data.
func (w *SnapshotWriter) Abort() { w.data, w.isAborted = nil, true }

type snapshotReader struct{ *bytes.Reader }

func (snapshotReader) Close() error { return nil }

// NewSnapshotReader returns a reader of data.
func NewSnapshotReader(data []byte) node.SnapshotReader {
	return snapshotReader{bytes.NewReader(data)}
}

var _ hooks.MemoryStorage = (*storage)(nil)

// InMemory implements [hooks.MemoryStorage].
func (*storage) InMemory() {}
