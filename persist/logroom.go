package persist

import (
	"math"
	"sync/atomic"
	"time"

	"example.com/raftactor/persist/internal/format"
)

// A write that finds no room holds up the store, and with it all members. So the store keeps a last
// reserve for the records of elections, changes of members, deletions and restarts. Members ask for
// the room above it before they accept commands, and snapshots fail before they reach it.
//
// The reserve is small on purpose. A volume that is nearly full may work for ever, as long as its
// snapshots let the store reuse the log.

// lastReserve returns the size of that reserve. A restart with its election takes about 40 KiB.
func lastReserve(segmentBytes int64) int64 {
	return max(segmentBytes/2, min(2*segmentBytes, 256<<10), smallSegmentBytes)
}

// smallSegmentBytes is the usual least size of a shortened segment. Three of its blocks have no
// entries.
const smallSegmentBytes = 16 * format.BlockBytes

// fullChecks is the number of the monitor's checks after which a shortage counts as lasting. Until
// then, snapshots may end it.
const fullChecks = 2

// logRoom follows the room for the log between two measurements of the volume. Any goroutine uses
// it.
type logRoom struct {
	// restBytes is the room in the newest segment.
	restBytes atomic.Int64
	// unwrittenBytes is the size of the records that are staged, submitted or being copied.
	unwrittenBytes atomic.Int64
	// stalledBytes are the unwritten ones if no write has ended between the last two checks, and
	// hasWritten reports whether one has ended since the last check.
	stalledBytes atomic.Int64
	hasWritten   atomic.Bool
	// snapshotBytes counts all bytes that snapshots have written.
	snapshotBytes atomic.Int64
	// keptBytes is the room for which commands wait while a requested snapshot needs it. If a fast
	// log took that room, no snapshot could release the log any more.
	keptBytes atomic.Int64
	// stuckChecks counts the checks in a row at which room was kept, and no snapshot had grown
	// beyond checkedBytes. A machine that hangs must not hold up the commands of other groups.
	stuckChecks, checkedBytes atomic.Int64
	// wantedBytes is the size of the last command that did not fit, until it does.
	wantedBytes atomic.Int64
	// openSnapshots counts those that are being written. hasNewSnapshot: one was saved since the
	// last check.
	openSnapshots  atomic.Int64
	hasNewSnapshot atomic.Bool
	// hasFailedSnapshot: a member may have a failedSnapshot.
	hasFailedSnapshot atomic.Bool
	// shortChecks counts the checks in a row that found too little room, and no remedy in progress.
	shortChecks atomic.Int64
	// hasHadRoom: a check has found room since the store was opened.
	hasHadRoom atomic.Bool
}

// usableBytes returns the room for new segments and snapshots, or a large number if it is unknown.
func (s *Store) usableBytes() int64 {
	r := s.room.Load()
	if r.TotalBytes == 0 {
		return math.MaxInt64 / 2
	}
	return r.usable() - (s.logRoom.snapshotBytes.Load() - r.snapshotBytes)
}

// roomAbove returns the size of the records that fit without the use of a reserve. It is half of
// the room, because a batch that exceeds the rest of a segment wastes that rest.
func (s *Store) roomAbove(reserve int64) int64 {
	return (s.usableBytes() + s.logRoom.restBytes.Load() - reserve) / 2
}

// commandRoom returns the room for new commands. Unwritten records count only while the disk hangs:
// commands would otherwise wait for their room without an end, and without a reported cause.
func (s *Store) commandRoom() int64 {
	return s.roomAbove(lastReserve(s.opts.SegmentBytes)) - s.logRoom.stalledBytes.Load()
}

// recordWritten records the end of a write of staged or copied records.
func (l *logRoom) recordWritten(bytes int64) {
	l.unwrittenBytes.Add(-bytes)
	l.hasWritten.Store(true)
	l.stalledBytes.Store(0)
}

// entryRoom returns the size of the largest batch of commands that a leader has accepted. They may
// use a quarter of the reserve, because a follower that drops them falls behind.
func (s *Store) entryRoom() int64 {
	rest := s.logRoom.restBytes.Load()
	room := s.usableBytes() + rest - lastReserve(s.opts.SegmentBytes)/4*3
	return max(min(rest, room), room-rest) - s.logRoom.unwrittenBytes.Load()
}

// lacksRoom reports whether there is no room for commands, or none for the last one that failed.
func (s *Store) lacksRoom() bool { return s.commandRoom() < max(1, s.logRoom.wantedBytes.Load()) }

// isFull reports whether the store lacks room, and cannot make any.
func (s *Store) isFull() bool { return s.logRoom.shortChecks.Load() >= fullChecks && s.lacksRoom() }

// checkLogRoom decides whether a shortage lasts. The monitor calls it after each measurement.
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
// writer waits for room: nothing is damaged, and a failed store would also need a restart.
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

// remeasure measures a volume with little room after files were released, so that waiting commands
// need not wait for the monitor.
func (s *Store) remeasure() {
	if s.room.Load().isShort() {
		s.monitor.measureRoom()
	}
}

// MakeRoom frees a little of the room that the store holds in advance for its log, and reports
// whether it had any. A store that has filled its volume leaves no free block, not even for the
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

// NeedRoom has the store make room for a command, and reports whether it has given up.
func (m *member) NeedRoom(bytes int64) (isFull bool) {
	s := m.store
	if bytes <= s.commandRoom() {
		return false // only until the unwritten records or a snapshot are written
	}
	if s.logRoom.wantedBytes.Swap(bytes) == 0 {
		s.needsRoom.Store(true)
		s.wakeWriter()
	}
	return s.isFull()
}

// IsFull reports whether the store refuses commands until an operator makes room.
func (m *member) IsFull() bool { return m.store.isFull() }

// HasOpenedFull reports whether the store has had no room for commands since it was opened.
func (m *member) HasOpenedFull() bool {
	return !m.store.logRoom.hasHadRoom.Load() && m.store.lacksRoom()
}

// segmentBytesWithin returns the size of a new segment that leaves the last reserve, or else half
// of the rest. Some room must be outside the newest segment, because a restart needs a new one.
func segmentBytesWithin(usableBytes, segmentBytes, least int64) int64 {
	reserve := lastReserve(segmentBytes)
	small := min(max(reserve/16, smallSegmentBytes), usableBytes/2)
	return format.RoundUp(max(usableBytes-reserve, small, segmentBytesMin, least))
}
