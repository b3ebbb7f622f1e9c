package persist

import (
	"sync/atomic"
	"time"
)

// A writeTimer times the write that is in progress. It is safe for concurrent use.
type writeTimer struct {
	// origin is before the first write, and has a monotonic reading. It is immutable.
	origin time.Time
	// begun is the start of the write in nanoseconds after origin, or zero between writes.
	begun atomic.Int64
}

func (t *writeTimer) begin() { t.begun.Store(max(1, int64(time.Since(t.origin)))) }

func (t *writeTimer) end() { t.begun.Store(0) }

func (t *writeTimer) elapsed() time.Duration {
	now := time.Since(t.origin) // read first, so that a suspension of the caller does not count
	if begun := time.Duration(t.begun.Load()); begun != 0 {
		return max(0, now-begun)
	}
	return 0
}

// WriteAge returns the time for which the store has been writing its current batch, or zero. The
// next write of any member would wait for that batch. The raft actor calls it for a status.
func (m *member) WriteAge() time.Duration { return m.store.writeTimer.elapsed() }

// HasBacklog reports whether the queue has contained more than one batch recently, that is, during
// a wait of the given duration that ends now.
func (m *member) HasBacklog(wait time.Duration) bool {
	q := &m.store.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	// The backlog may have formed shortly before the wait began.
	return len(q.batches) > 1 || time.Since(q.overflowedAt) < 2*wait
}
