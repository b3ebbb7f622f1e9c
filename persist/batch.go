package persist

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/persist/internal/format"
)

// A writeBatch contains records that are written together, and the members that wait for them. It
// belongs to the member that fills it, then to the queue, and then to the writer.
type writeBatch struct {
	recordBuffer
	waiters []waiter
	// isWatermark is true if the batch contains only commit indexes. No promise of a member depends on
	// them, so losing the batch does not count as damage.
	isWatermark bool
}

// A waiter is a member that has records in a batch, or that waits for its records in an earlier
// batch.
type waiter struct {
	member *member
	// begin and end are the offsets of the member's records.
	begin, end int
	// done is nil if the member need not be notified.
	seq  uint64
	done func(uint64, error)
}

var writeBatches = sync.Pool{New: func() any {
	return &writeBatch{recordBuffer: *newRecordBuffer()}
}}

func newWriteBatch() *writeBatch { return writeBatches.Get().(*writeBatch) }

// free allows the batch to be reused.
func (b *writeBatch) free() {
	clear(b.waiters)
	b.buffer, b.count, b.waiters = b.buffer[:format.BatchHeaderBytes], 0, b.waiters[:0]
	b.isWatermark = false
	writeBatches.Put(b)
}

// addWaiter adds a waiter for the records at the end of the batch. If a member submits several
// times in a row, its waiters are merged, and only its last callback is called.
func (b *writeBatch) addWaiter(w waiter) {
	w.end = len(b.records())
	if n := len(b.waiters); n > 0 && b.waiters[n-1].member == w.member {
		last := &b.waiters[n-1]
		last.end = w.end
		if w.done != nil {
			last.seq, last.done = w.seq, w.done
		}
		return
	}
	b.waiters = append(b.waiters, w)
}

// A writeQueue contains the batches that members have submitted and the writer has not taken yet.
// Usually there is at most one, which grows while the previous batch is being written.
type writeQueue struct {
	mu      sync.Mutex
	batches []*writeBatch // guarded by mu
	// overflowedAt is the last time at which a batch was queued behind another. Guarded by mu.
	overflowedAt time.Time
}

// smallSubmissionBytes is the size of the largest submission that may overtake a backlog.
const smallSubmissionBytes = 64 << 10

// batchFor returns the queued batch to which a member's staged records should be added, or nil if
// they need a new batch. pending is the batch with the member's previous records. The caller holds
// mu.
//
// Members that catch up can queue seconds of writes. A small submission therefore joins the
// earliest batch that keeps the order of its member's records. The backlog still advances with each
// write.
func (q *writeQueue) batchFor(staged, pending *writeBatch, bytesMax int) *writeBatch {
	if len(q.batches) == 0 {
		return nil
	}
	earliest := q.batches[max(0, slices.Index(q.batches, pending))]
	newest := q.batches[len(q.batches)-1]
	isSmall := staged == nil || len(staged.records()) <= smallSubmissionBytes
	switch {
	case earliest != newest && isSmall && len(earliest.buffer) < 2*bytesMax:
		return earliest
	case len(newest.buffer) < bytesMax:
		return newest
	}
	return nil
}

// submit adds the staged records of a member to a queued batch, and returns that batch. staged is
// nil if the member only waits. The caller holds the member's mu.
func (s *Store) submit(staged *writeBatch, w waiter) (batch *writeBatch, err error) {
	q := &s.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := s.failure(); err != nil {
		return nil, err
	}
	if batch = q.batchFor(staged, w.member.pending, s.opts.BatchBytesMax); batch != nil {
		w.begin = len(batch.records())
		if staged != nil {
			batch.addRecords(staged.records(), staged.count)
			staged.free()
		}
	} else {
		if batch = staged; batch == nil {
			batch = newWriteBatch()
		}
		if len(q.batches) > 0 {
			q.overflowedAt = time.Now()
		}
		q.batches = append(q.batches, batch)
		s.wakeWriter()
	}
	batch.addWaiter(w)
	return batch, nil
}

// take returns the oldest batch, or nil.
func (q *writeQueue) take() *writeBatch {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.batches) == 0 {
		return nil
	}
	b := q.batches[0]
	q.batches = slices.Delete(q.batches, 0, 1)
	return b
}
