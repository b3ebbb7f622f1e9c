package persist

import (
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

// takeSnapshotRoom reports whether a snapshot may write the given number of bytes without taking
// the space that the log needs. If so, it counts the bytes.
func (s *Store) takeSnapshotRoom(bytes int64) bool {
	fits := func() bool {
		overflow := max(0, 2*s.logRoom.unwrittenBytes.Load()-s.logRoom.restBytes.Load())
		return bytes <= s.usableBytes()-lastReserve(s.opts.SegmentBytes)-overflow
	}
	if !fits() {
		if s.monitor.measureRoom(); !fits() {
			return false
		}
	}
	s.logRoom.snapshotBytes.Add(bytes)
	return true
}

// A failedSnapshot describes a snapshot that failed for lack of space. Another attempt is pointless
// until the state changes, or until more than roomBytes are available.
type failedSnapshot struct {
	index     node.Index
	roomBytes int64
}

// recordFailedSnapshot records that a snapshot ran out of space, with fileBytes in its file. As the
// space that was too little, it records at most what was available at the snapshot's start, because
// an operator may have freed space since the failure.
func (m *member) recordFailedSnapshot(index node.Index, roomAtStart, fileBytes int64) {
	s := m.store
	if s.monitor == nil {
		return
	}
	roomBytes := min(roomAtStart, s.monitor.measureRoom().usable()+fileBytes)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failedSnapshot = failedSnapshot{index, roomBytes}
	s.logRoom.hasFailedSnapshot.Store(true)
}

func (m *member) clearFailedSnapshot() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failedSnapshot = failedSnapshot{}
}

// maySnapshotFit reports whether it is worth asking a member for a snapshot. It is called with the
// member's mu held, as is hasMoreRoom.
func (m *member) maySnapshotFit() bool {
	return m.failedSnapshot.index == 0 || m.log.commit > m.failedSnapshot.index || m.hasMoreRoom()
}

func (m *member) hasMoreRoom() bool {
	return m.store.usableBytes() > m.failedSnapshot.roomBytes+lastReserve(m.store.opts.SegmentBytes)
}

// retrySnapshots requests the snapshots that failed for lack of space again, once more space is
// available. Otherwise an idle member would report its failure forever. A member ignores the
// request while it is busy with a snapshot, so each check repeats the request until a new snapshot
// has ended.
func (s *Store) retrySnapshots() {
	if !s.logRoom.hasFailedSnapshot.Swap(false) {
		return
	}
	for _, m := range s.sortedMembers() {
		m.mu.Lock()
		index, request, isDue := m.failedSnapshot.index, m.onCompactionNeeded, m.hasMoreRoom()
		m.mu.Unlock()
		if index == 0 {
			continue
		}
		s.logRoom.hasFailedSnapshot.Store(true)
		if isDue && request != nil {
			request(index)
		}
	}
}

// A trackedSnapshot is a snapshot that is being written. The store tracks it, because its
// completion may free space.
type trackedSnapshot struct {
	node.SnapshotWriter
	member             *member
	index              node.Index
	bytes, roomAtStart int64
	// isOutOfRoom reports that a write has failed because the disk is full.
	isOutOfRoom, hasEnded bool
}

func (m *member) trackSnapshot(
	w node.SnapshotWriter, index node.Index, room int64,
) *trackedSnapshot {
	m.store.logRoom.openSnapshots.Add(1)
	return &trackedSnapshot{SnapshotWriter: w, member: m, index: index, roomAtStart: room}
}

// Write implements [node.SnapshotWriter].
func (t *trackedSnapshot) Write(p []byte) (int, error) {
	n, err := t.SnapshotWriter.Write(p)
	t.bytes += int64(n)
	t.checkRoom(err, t.bytes)
	return n, err
}

// Commit implements [node.SnapshotWriter].
func (t *trackedSnapshot) Commit() (any, error) {
	handle, err := t.SnapshotWriter.Commit()
	t.checkRoom(err, 0)
	if err == nil {
		t.member.snapshotBytes.Store(t.bytes)
		t.member.store.logRoom.hasNewSnapshot.Store(true)
	}
	t.end()
	return handle, err
}

// Abort implements [node.SnapshotWriter].
func (t *trackedSnapshot) Abort() {
	t.SnapshotWriter.Abort()
	t.end()
}

func (t *trackedSnapshot) checkRoom(err error, fileBytes int64) {
	if err != nil && !t.isOutOfRoom && vfs.IsFull(err) {
		t.isOutOfRoom = true
		t.member.recordFailedSnapshot(t.index, t.roomAtStart, fileBytes)
	}
}

func (t *trackedSnapshot) end() {
	if t.hasEnded {
		return
	}
	t.hasEnded = true
	m, s := t.member, t.member.store
	if s.logRoom.openSnapshots.Add(-1) == 0 {
		s.logRoom.keptBytes.Store(0)
	}
	if !t.isOutOfRoom {
		m.clearFailedSnapshot()
	}
}
