package persist

import (
	"fmt"
	"math"
	"time"

	"example.com/raftactor/persist/internal/format"
)

// idleTime is the time without writes after which the writer writes a watermark.
const idleTime = time.Second

func (s *Store) wakeWriter() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// run is the goroutine of the writer. It writes one batch at a time. Records submitted during a
// sync go into the next batch, so batches grow with the duration of a sync.
func (s *Store) run() {
	idle := time.NewTimer(idleTime)
	defer idle.Stop()
	for {
		select {
		case <-s.wake:
		case <-idle.C:
			s.writeWatermark()
			s.needsRoom.Store(true)
		}
		if s.needsRoom.Load() {
			s.needsRoom.Store(false)
			s.requestCompaction()
			s.chooseLaggards()
		}
		for s.writeNext() {
		}
		idle.Reset(s.opts.idle.Stretch(idleTime))
		if s.isEnding() {
			s.end()
			return
		}
	}
}

// isEnding reports whether the store is being closed, or has failed.
func (s *Store) isEnding() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closing || s.failure() != nil
}

// end writes the remaining batches and a watermark, and syncs the end file. Later records are
// rejected.
func (s *Store) end() {
	for s.writeNext() {
	}
	s.writeWatermark()
	s.syncEndFile()
	closed := ErrClosed
	s.queue.mu.Lock() // no batch is submitted after this
	s.failed.CompareAndSwap(nil, &closed)
	s.queue.mu.Unlock()
	s.failAll(nil)
	for _, m := range s.sortedMembers() {
		m.notifyFailure(s.failure())
	}
	close(s.done)
}

// writeNext writes the next batch, and then copies some entries of laggards. It reports whether
// there was anything to write.
func (s *Store) writeNext() bool {
	if s.failure() != nil {
		return false
	}
	s.crowd.awaitMembers()
	b := s.queue.take()
	if b != nil {
		bytes := int64(len(b.records()))
		if err := s.write(b); err != nil {
			s.fail(err)
			s.failAll(b)
			return false
		}
		s.logRoom.recordWritten(bytes)
	}
	return s.copySome() || b != nil
}

// write writes a batch, in a new segment if necessary, and completes it.
func (s *Store) write(b *writeBatch) error {
	s.writeTimer.begin()
	defer s.writeTimer.end()
	w := s.wal
	if b.count == 0 && len(b.waiters) > 0 { // no records: the waiters need only earlier batches
		return s.complete(b, position{})
	}
	if b.bytes() > math.MaxUint32 {
		return fmt.Errorf("persist: a member writes %d bytes at once: at most 4 GiB", b.bytes())
	}
	if b.bytes() > w.restBytes() {
		if err := s.rotate(b.bytes()); err != nil {
			return err
		}
	}
	at := position{w.segment, w.offset + format.BatchHeaderBytes}
	if err := w.write(&b.recordBuffer); err != nil {
		return err
	}
	if !b.isWatermark {
		if err := s.recordEnd(); err != nil {
			return err
		}
	}
	s.logRoom.restBytes.Store(w.restBytes())
	s.watermarkWritten = b.isWatermark
	if !s.nextPrepared {
		s.prepareNext()
	}
	return s.complete(b, at)
}

// writeWatermark writes a watermark: a batch that contains only the commit indexes that have
// changed. Its header proves that the batch before it is durable, so that recovery has no doubt
// about the end of the log.
func (s *Store) writeWatermark() {
	b := newWriteBatch()
	b.isWatermark = true
	var members []*member
	if s.hasCommits.Swap(false) {
		members = s.sortedMembers()
	}
	for _, m := range members {
		m.mu.Lock()
		if m.log.commit > m.durableLast() {
			s.hasCommits.Store(true)
		}
		if i := min(m.log.commit, m.durableLast()); i > m.writtenCommit {
			m.writtenCommit = i
			begin := len(b.records())
			b.add(m.appendCommit)
			b.addWaiter(waiter{member: m, begin: begin})
		}
		m.mu.Unlock()
	}
	if s.failure() != nil || s.watermarkWritten && b.count == 0 {
		b.free()
		return
	}
	if err := s.write(b); err != nil {
		s.fail(err)
	}
}

// rotate begins a new segment, with space for a batch of the given size.
func (s *Store) rotate(room int64) error {
	if s.monitor != nil {
		// Another store may own the directory now, so check the files before creating a segment.
		if err := s.monitor.checkOpenFiles(); err != nil {
			return err
		}
	}
	w, end := s.wal, s.wal.tip
	opening := s.checkpoint()
	if err := s.beginWhenRoom(end, opening.bytes()+room); err != nil {
		return err
	}
	s.prepareNext()
	if err := w.write(opening); err != nil {
		return err
	}
	if err := w.endSegment(end); err != nil {
		return err
	}
	if s.monitor != nil {
		s.monitor.measureRoom() // a fast log fills several segments between two checks
	}
	s.logRoom.restBytes.Store(w.restBytes())
	s.releaseSegments()
	s.requestCompaction()
	s.chooseLaggards()
	return nil
}

// prepareNext prepares the file for the next segment. It begins early, so that there is time to
// fill the file slowly, and so that the file can be ready even if the very next batch needs it.
func (s *Store) prepareNext() {
	s.nextPrepared = true
	s.prepareSpare(segmentBytesMin)
}

// checkpoint returns the first records of a segment: the durable state of all members, without
// their entries.
func (s *Store) checkpoint() *recordBuffer {
	b := newRecordBuffer()
	if cluster := s.clusterID(); cluster != "" {
		b.add(func(b []byte) []byte { return format.AppendCluster(b, cluster) })
	}
	for _, m := range s.sortedMembers() {
		if m.state.isNamed { // otherwise it is being created
			m.state.addCheckpoint(b)
		}
	}
	return b
}
