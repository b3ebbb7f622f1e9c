package feed

import (
	"sync"

	"example.com/raftactor/internal/platform/heap"
)

// bytesMax returns the limit on the total memory that an actor system keeps for ended
// subscriptions, so that restarted actors can resume them. It is also how far a cursor may fall
// behind, unless the history is longer.
var bytesMax = sync.OnceValue(func() int64 { return int64(heap.Fit(64 << 20)) })

// CopyBytesMax returns the most that one copy of a state counts towards the budget, however large
// the copy is. A copy cannot be kept in part, so without this cap, the subscriber of a large state
// could never resume.
func CopyBytesMax() int64 { return bytesMax() * 3 / 4 }

// A Holder keeps memory for ended subscriptions. Its methods must not call its budget.
type Holder interface {
	// LingeringBytes returns the size of the data that only ended subscriptions need.
	LingeringBytes() int64
	// Shed frees the part of that data that is least likely to be needed.
	Shed()
}

// A Budget limits the memory that its holders keep for ended subscriptions. The largest holder
// frees memory first, so that a busy group does not evict the few commands of a quiet group. The
// zero value is empty, and a nil Budget has no limit. It is safe for concurrent use.
type Budget struct {
	mu sync.Mutex
	// Guarded by mu.

	held  map[Holder]int64 // bytes by holder; empty holders are removed
	total int64
}

// Update must be called after a holder's size has changed. It sheds data if the total exceeds the
// limit. The caller must not hold the lock of any holder.
func (b *Budget) Update(h Holder) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count(h)
	for b.total > bytesMax() {
		largest := b.largest()
		largest.Shed()
		b.count(largest)
	}
}

func (b *Budget) count(h Holder) {
	bytes := h.LingeringBytes()
	b.total += bytes - b.held[h]
	if bytes == 0 {
		delete(b.held, h)
		return
	}
	if b.held == nil {
		b.held = map[Holder]int64{}
	}
	b.held[h] = bytes
}

func (b *Budget) largest() (found Holder) {
	var most int64
	for h, bytes := range b.held {
		if bytes > most {
			found, most = h, bytes
		}
	}
	return found
}
