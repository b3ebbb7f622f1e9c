package persist

import (
	"math"
	"sync/atomic"
	"time"

	"example.com/raftactor/persist/internal/format"
)

// A write that finds the disk full blocks the store, and with it all members. The store therefore
// keeps a last reserve of space for the records of elections, membership changes, deletions and
// restarts. Before they accept commands, members ask how much space is left beyond this reserve,
// and snapshots fail before they would use it.
//
// The reserve is small on purpose. A volume that is nearly full may work indefinitely, as long as
// its snapshots let the store reuse the log.

// lastReserve returns the size of that reserve. A restart with its election takes about 40 KiB.
func lastReserve(segmentBytes int64) int64 {
	return max(segmentBytes/2, min(2*segmentBytes, 256<<10), smallSegmentBytes)
}

// smallSegmentBytes is the usual minimum size of a segment that was shortened for lack of space.
// Three of its blocks are overhead, and store no entries.
const smallSegmentBytes = 16 * format.BlockBytes

// fullChecks is the number of consecutive checks by the monitor after which a shortage of space
// counts as persistent. Until then, snapshots may still free space.
const fullChecks = 2

// logRoom tracks the space for the log between two measurements of the volume. It is safe for
// concurrent use.
type logRoom struct {
	// restBytes is the unused space in the newest segment.
	restBytes atomic.Int64
	// unwrittenBytes is the size of the records that are staged, submitted or being copied.
	unwrittenBytes atomic.Int64
	// stalledBytes is the value of unwrittenBytes if no write has completed between the last two
	// checks, and zero otherwise. hasWritten reports whether a write has completed since the last
	// check.
	stalledBytes atomic.Int64
	hasWritten   atomic.Bool
	// snapshotBytes counts all bytes that snapshots have written.
	snapshotBytes atomic.Int64
	// keptBytes is the space that is reserved for a requested snapshot, and that new commands may
	// not use. If a fast-growing log took that space, no snapshot could be written to release the
	// log.
	keptBytes atomic.Int64
	// stuckChecks counts the consecutive checks at which space was reserved for a snapshot, but
	// snapshotBytes had not grown. checkedBytes is snapshotBytes at the last check. After
	// fullChecks, commands may use the reserved space, because a state machine that hangs must not
	// block the commands of other groups.
	stuckChecks, checkedBytes atomic.Int64
	// wantedBytes is the size of the last command that did not fit, until it does.
	wantedBytes atomic.Int64
	// openSnapshots counts the snapshots that are being written. hasNewSnapshot reports that a
	// snapshot was saved since the last check.
	openSnapshots  atomic.Int64
	hasNewSnapshot atomic.Bool
	// hasFailedSnapshot reports that a member may have a failedSnapshot.
	hasFailedSnapshot atomic.Bool
	// shortChecks counts the consecutive checks that found too little space while no snapshot was
	// making progress.
	shortChecks atomic.Int64
	// hasHadRoom reports that a check has found space for commands since the store was opened.
	hasHadRoom atomic.Bool
}

// usableBytes returns the space for new segments and snapshots, or a large number if it is unknown.
func (s *Store) usableBytes() int64 {
	r := s.room.Load()
	if r.TotalBytes == 0 {
		return math.MaxInt64 / 2
	}
	written := s.logRoom.snapshotBytes.Load() - r.snapshotBytes + s.scratch.Size() - r.scratchBytes
	return r.usable() - written
}

// roomAbove returns the size of the records that fit without using the given reserve. That is half
// of the remaining space, because a batch that does not fit into the rest of a segment wastes that
// rest.
func (s *Store) roomAbove(reserve int64) int64 {
	return (s.usableBytes() + s.logRoom.restBytes.Load() - reserve) / 2
}

// commandRoom returns the space for new commands. It subtracts the unwritten records only while the
// disk hangs. If it never did, commands would wait for space indefinitely during a hang, and no
// cause would be reported.
func (s *Store) commandRoom() int64 {
	return s.roomAbove(lastReserve(s.opts.SegmentBytes)) - s.logRoom.stalledBytes.Load()
}

// recordWritten records the end of a write of staged or copied records.
func (l *logRoom) recordWritten(bytes int64) {
	l.unwrittenBytes.Add(-bytes)
	l.hasWritten.Store(true)
	l.stalledBytes.Store(0)
}

// entryRoom returns the maximum size of a batch of entries that a leader has already accepted.
// These entries may use a quarter of the reserve, because a follower that drops them falls behind.
func (s *Store) entryRoom() int64 {
	rest := s.logRoom.restBytes.Load()
	room := s.usableBytes() + rest - lastReserve(s.opts.SegmentBytes)/4*3
	return max(min(rest, room), room-rest) - s.logRoom.unwrittenBytes.Load()
}

// lacksRoom reports whether there is no space for commands at all, or too little for the last
// command that did not fit.
func (s *Store) lacksRoom() bool { return s.commandRoom() < max(1, s.logRoom.wantedBytes.Load()) }

// isFull reports whether the store lacks space for commands, and cannot free any.
func (s *Store) isFull() bool { return s.logRoom.shortChecks.Load() >= fullChecks && s.lacksRoom() }

// checkLogRoom decides whether a shortage of space is persistent. The monitor calls it after each
// measurement.
func (s *Store) checkLogRoom() {
	l := &s.logRoom
	wasFull := l.shortChecks.Load() >= fullChecks
	if l.hasWritten.Swap(false) {
		l.stalledBytes.Store(0)
	} else {
		l.stalledBytes.Store(l.unwrittenBytes.Load())
	}
	written := l.snapshotBytes.Load()
	hasGrown := l.checkedBytes.Swap(written) != written
	if hasGrown || l.keptBytes.Load() == 0 {
		l.stuckChecks.Store(0)
	} else {
		l.stuckChecks.Add(1)
	}
	isCompacting := l.hasNewSnapshot.Swap(false) || l.openSnapshots.Load() > 0 && hasGrown
	switch {
	case !s.lacksRoom():
		l.shortChecks.Store(0)
		l.wantedBytes.Store(0)
		l.hasHadRoom.Store(true)
		if wasFull {
			s.logger.Info("the disk has space for commands again", "dir", s.dir)
		}
	case wasFull:
	case isCompacting:
		l.shortChecks.Store(0)
	case l.shortChecks.Add(1) == fullChecks:
		s.logger.Error("the disk is full, so commands are refused: enlarge it", "dir", s.dir)
	}
}

// beginWhenRoom begins a segment. If the reserve is used up, or another program has taken it, the
// writer waits for space instead of failing. Nothing is damaged, and a failed store would need a
// restart in addition to more space.
func (s *Store) beginWhenRoom(end tip, bytes int64) error {
	for next := s.wal.next; ; {
		err := s.wal.begin(end, bytes)
		hasBegun := s.wal.next != next
		if !isFull(err) || hasBegun || s.monitor == nil {
			return err
		}
		s.monitor.measureRoom()
		s.logRoom.wantedBytes.Store(bytes)
		if !s.awaitCheck() {
			return err
		}
	}
}

// awaitCheck waits for an interval of the monitor, and reports whether the store still runs.
func (s *Store) awaitCheck() bool {
	for timeout := time.After(monitorInterval); !s.isEnding(); {
		select {
		case <-s.wake:
		case <-timeout:
			return !s.isEnding()
		}
	}
	return false
}

// remeasure measures the volume again if it is short of space. It is called after files were
// released, so that waiting commands need not wait for the monitor's next check.
func (s *Store) remeasure() {
	if s.room.Load().isShort() {
		s.monitor.measureRoom()
	}
}

// MakeRoom frees some of the space that the store has preallocated for its log, and reports whether
// there was any to free. A store that has filled its volume leaves no free block, not even for the
// small file that records the deletion of a group.
func (s *Store) MakeRoom() bool { return !s.isEnding() && s.pool.release() }

// Room returns the bytes of the commands that the member may accept now, from clients and from its
// leader. The raft actor calls it, and the next three methods.
func (m *member) Room() (proposedBytes, replicatedBytes int64) {
	s := m.store
	reserve := lastReserve(s.opts.SegmentBytes)
	if s.logRoom.stuckChecks.Load() < fullChecks {
		reserve += s.logRoom.keptBytes.Load()
	}
	return s.roomAbove(reserve) - s.logRoom.unwrittenBytes.Load(), s.entryRoom()
}

// NeedRoom asks the store to free space for a command of the given size. It reports whether the
// store is full and cannot free any.
func (m *member) NeedRoom(bytes int64) (isFull bool) {
	s := m.store
	if bytes <= s.commandRoom() {
		return false // the shortage ends when the unwritten records or a snapshot are written
	}
	if s.logRoom.wantedBytes.Swap(bytes) == 0 {
		s.needsRoom.Store(true)
		s.wakeWriter()
	}
	return s.isFull()
}

// IsFull reports whether the store rejects commands until an operator frees space.
func (m *member) IsFull() bool { return m.store.isFull() }

// HasOpenedFull reports whether the store has had no space for commands since it was opened.
func (m *member) HasOpenedFull() bool {
	return !m.store.logRoom.hasHadRoom.Load() && m.store.lacksRoom()
}

// segmentBytesWithin returns the size to which a new segment is limited so that the last reserve
// stays free. If there is too little space for that, the segment takes at most half of what is
// left. Some space must remain outside the newest segment, because a restart needs a new segment.
func segmentBytesWithin(usableBytes, segmentBytes, least int64) int64 {
	reserve := lastReserve(segmentBytes)
	small := min(max(reserve/16, smallSegmentBytes), usableBytes/2)
	return format.RoundUp(max(usableBytes-reserve, small, segmentBytesMin, least))
}
