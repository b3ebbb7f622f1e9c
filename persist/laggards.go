package persist

import "example.com/raftactor/persist/internal/format"

// chooseLaggards chooses the laggards: the members whose entries are copied to the newest segment,
// so that old segments can be released. A member that is not open qualifies as soon as it keeps too
// many segments alive. An open member qualifies a few segments later, if it still has not released
// its entries. The copying starts only if the copies are at most half the size of the released
// segments, or half a segment.
func (s *Store) chooseLaggards() {
	segments, room := s.wal.segments, s.room.Load()
	segmentsMax := s.segmentsWithinShare(room)
	if room.isShort() {
		segmentsMax = 1
	}
	closed := len(segments) - segmentsMax
	if len(s.laggards) > 0 || closed <= 0 {
		return
	}
	open := max(0, closed-max(1, segmentsMax/2))
	var laggards []*member
	var bytes int64
	for _, m := range s.sortedMembers() {
		oldest := segments[closed].number
		m.mu.Lock()
		if m.open {
			oldest = segments[open].number
		}
		m.mu.Unlock()
		if entries := m.state.entries; len(entries) > 0 && m.state.oldestSegment().number < oldest {
			laggards = append(laggards, m)
			bytes += entries.bytes()
		}
	}
	released := segments[closed].before - segments[0].before
	if 2*bytes <= max(s.opts.SegmentBytes, released) && s.canFinishCopies(bytes) {
		s.laggards = laggards
	}
}

// canFinishCopies reports whether copies of the given size leave the last reserve free, or are
// small enough not to matter for it. If copying stopped halfway, it would release nothing, and
// would have used up the space for the snapshots that could have released segments.
func (s *Store) canFinishCopies(bytes int64) bool {
	reserve := lastReserve(s.opts.SegmentBytes)
	return bytes <= reserve/8 || bytes <= s.usableBytes()+s.wal.restBytes()-reserve
}

// copySome copies some entries of a laggard, and reports whether there were any. The writer calls
// it between two batches, so nothing else is being written.
func (s *Store) copySome() bool {
	for ; len(s.laggards) > 0; s.laggards = s.laggards[1:] {
		m := s.laggards[0]
		batch, more, err := m.copyNext()
		if err != nil { // the segments are kept, and other reads of the entries fail, too
			s.logger.Warn("cannot copy the entries in old segments",
				"member", m.state.name.String(), "error", err)
			continue
		}
		if batch == nil {
			continue
		}
		if !s.writeCopies(batch) {
			s.laggards = nil // a later chooseLaggards resumes the copying
			return false
		}
		if !more {
			s.laggards = s.laggards[1:]
			s.releaseSegments()
		}
		return true
	}
	return false
}

// writeCopies writes a batch of copies if it fits, and reports whether it has. During the write,
// the batch counts in unwrittenBytes, which reserves its space. Otherwise a snapshot could take
// that space, and the writer would wait forever: the files that the snapshot replaces are released
// only by a later record.
func (s *Store) writeCopies(batch *writeBatch) bool {
	bytes := batch.bytes()
	if bytes > s.entryRoom() {
		batch.free()
		return false
	}
	s.logRoom.unwrittenBytes.Add(bytes)
	if err := s.write(batch); err != nil {
		s.fail(err)
		return false
	}
	s.logRoom.recordWritten(bytes)
	return true
}

// copyNext returns a batch with the next copies, or nil if there are none, and whether there are
// more.
func (m *member) copyNext() (batch *writeBatch, more bool, err error) {
	next := format.Copy{First: m.state.compactedIndex + 1, Last: m.state.last}
	if c := &m.state.copies; c.next != 0 {
		next = format.Copy{First: c.next, Last: c.last}
	}
	entries, err := m.readEntries(next.First, next.Last+1, m.store.opts.copyBytes, nil)
	if err != nil || len(entries) == 0 { // no entries: they are about to be truncated
		return nil, false, err
	}
	batch = newWriteBatch()
	batch.addCopies(m.state.key, next, entries)
	batch.addWaiter(waiter{member: m})
	return batch, entries[len(entries)-1].Index < next.Last, nil
}
