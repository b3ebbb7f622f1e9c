package persist

import (
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

var _ hooks.SharedStorage = (*member)(nil)

// A member is the [node.Storage] of one member. One caller at a time has it open.
//
// The goroutine of the node stages records. Sync adds them to the next batch. When the batch is
// durable, the writer applies them to the state.
type member struct {
	store *Store
	// log belongs to the goroutine that steps the node. The writer reads its commit index, which
	// changes only with mu held.
	log stagedLog
	// snapshotBytes is the size of the last snapshot that was saved since the store was opened.
	snapshotBytes atomic.Int64
	// lastWaiter is the index of the member's last waiter with a callback, in the batch that is
	// being completed. Owned by the writer.
	lastWaiter int

	mu sync.Mutex
	// Guarded by mu.

	// state is the durable state. The pointer, key and name never change. Only the writer modifies
	// it, so the writer reads it without mu.
	state *state
	// pending is the newest batch with records of this member, or for which it waits, or nil.
	pending *writeBatch
	// truncatedFrom is the lowest index of the submitted or staged truncations, or zero: durable
	// entries from there on are not part of the log. truncations is the number of these pending
	// truncations.
	truncatedFrom node.Index
	truncations   int
	// writtenCommit is the last commit index in a record, durable or not.
	writtenCommit node.Index
	open          bool
	// failedSnapshot is the last snapshot that failed for lack of space, or zero.
	failedSnapshot failedSnapshot
	// onCompactionNeeded and onFailure are callbacks of the user, or nil.
	onCompactionNeeded func(through node.Index)
	onFailure          func(err error)
}

var _ node.Storage = (*member)(nil)

func newMember(s *Store, state *state) *member {
	m := &member{store: s, state: state}
	m.log.member = m
	return m
}

// acquire opens the member, unless it is open or has pending writes.
func (m *member) acquire() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.open || m.pending != nil {
		return fmt.Errorf("persist: opening member %v: %w", m.state.name, node.ErrInUse)
	}
	m.open = true
	m.log.reset(m.state)
	m.writtenCommit = max(m.writtenCommit, m.state.commit)
	return nil
}

// Log implements [node.Storage].
func (m *member) Log() node.Log { return &m.log }

// Sync implements [node.Storage].
func (m *member) Sync(seq uint64, done func(seq uint64, err error)) bool {
	m.mu.Lock()
	if m.log.staged == nil && m.pending == nil {
		m.mu.Unlock()
		if err := m.store.failure(); err != nil { // earlier records may have failed
			done(seq, err)
			return false
		}
		return true
	}
	if m.log.staged != nil && m.log.commit > m.writtenCommit {
		m.writtenCommit = m.log.commit
		m.log.staged.add(m.appendCommit)
	}
	m.submit(seq, done)
	return false
}

// submit adds the staged records to the next batch. It is called with mu held, and releases it.
func (m *member) submit(seq uint64, done func(uint64, error)) {
	if m.log.staged != nil {
		m.log.countStaged()
	}
	batch, err := m.store.submit(m.log.staged, waiter{member: m, seq: seq, done: done})
	m.log.staged, m.log.countedBytes, m.pending = nil, 0, batch
	m.mu.Unlock()
	if err != nil && done != nil {
		done(seq, err)
	}
}

// write writes one of the store's own records, such as the creation or the deletion of the member,
// and waits until it is durable. The caller has acquired the member.
func (m *member) write(record func([]byte) []byte) error {
	if err := m.log.stage(record); err != nil {
		return err
	}
	done := make(chan error, 1)
	m.mu.Lock()
	m.submit(0, func(_ uint64, err error) { done <- err })
	if m.store.opts.synchronous {
		for m.store.writeNext() {
		}
	}
	return <-done
}

// beginWrite is like write, but does not wait. The member's next Sync waits for the record.
func (m *member) beginWrite(record func([]byte) []byte) error {
	if err := m.log.stage(record); err != nil {
		return err
	}
	m.mu.Lock()
	m.submit(0, nil)
	return m.store.failure()
}

// appendCommit appends a record with writtenCommit.
func (m *member) appendCommit(b []byte) []byte {
	return format.AppendCommit(b, m.state.key, m.writtenCommit)
}

// setTruncatedFrom records a pending truncation. It is called before the truncation is staged.
func (m *member) setTruncatedFrom(from node.Index) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.truncatedFrom == 0 || from < m.truncatedFrom {
		m.truncatedFrom = from
	}
	m.truncations++
}

// durableLast returns the index of the last entry that is durable and not truncated. It is called
// with mu held.
func (m *member) durableLast() node.Index {
	if m.truncatedFrom != 0 {
		return min(m.state.last, m.truncatedFrom-1)
	}
	return m.state.last
}

// OnCompactionNeeded implements [node.Storage].
func (m *member) OnCompactionNeeded(want func(through node.Index)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.onCompactionNeeded = want
}

// OnFailure implements [node.Storage].
func (m *member) OnFailure(failed func(err error)) {
	m.mu.Lock()
	m.onFailure = failed
	m.mu.Unlock()
	if err := m.store.failure(); err != nil {
		m.notifyFailure(err)
	}
}

// notifyFailure reports once that the store has failed.
func (m *member) notifyFailure(err error) {
	m.mu.Lock()
	failed := m.onFailure
	m.onFailure = nil
	m.mu.Unlock()
	if failed != nil {
		failed(err)
	}
}

// CreateSnapshot implements [node.Storage].
func (m *member) CreateSnapshot(meta node.SnapshotMeta) (node.SnapshotWriter, error) {
	disk.BeginSnapshot(m.store.dir)
	if err := m.store.failure(); err != nil {
		return nil, err
	}
	m.store.remeasure() // the last measurement may include the file of a failed snapshot
	room := m.store.usableBytes()
	w, err := m.store.snapshots.Create(m.state.owner(), meta)
	if vfs.IsFull(err) {
		m.recordFailedSnapshot(meta.Index, room, 0)
	} else if err != nil {
		m.clearFailedSnapshot()
	}
	if err != nil {
		return nil, err
	}
	return m.trackSnapshot(w, meta.Index, room), nil
}

// OpenSnapshot implements [node.Storage].
func (m *member) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	return m.store.snapshots.Open(m.state.owner(), meta)
}

// DropSnapshot implements [node.Storage].
func (m *member) DropSnapshot(handle any) {
	if name, ok := handle.(string); ok {
		m.store.dropSnapshot(name)
	}
}

// Stats implements [node.Storage].
func (m *member) Stats() node.StorageStats {
	m.mu.Lock()
	defer m.mu.Unlock()
	room := m.store.room.Load()
	stats := node.StorageStats{
		DiskBytes: room.TotalBytes, DiskFreeBytes: room.FreeBytes, DiskNearlyFull: room.isLow(),
	}
	if len(m.state.entries) == 0 {
		return stats
	}
	newest, oldest := m.store.wal.written.Load(), m.state.oldestSegment()
	stats.RetainedBytes = newest.before - oldest.before
	return stats
}

// Close implements [node.Storage]. It submits the staged records.
func (m *member) Close() error {
	m.mu.Lock()
	m.open, m.onCompactionNeeded, m.onFailure = false, nil, nil
	m.log.entries.Reset(m.log.last + 1) // frees their memory
	if m.log.staged == nil {
		m.mu.Unlock()
		return nil
	}
	m.submit(0, nil)
	return nil
}
