package feed

import "sync"

// lingeringBytesMax limits what the ended subscriptions of an actor system keep, together.
const lingeringBytesMax = 64 << 20

// CopyBytesMax is the most that one copy of a state counts. A copy cannot be kept in part, and a
// subscriber of a large state could otherwise never resume.
const CopyBytesMax = lingeringBytesMax * 3 / 4

// A Holder keeps memory for ended subscriptions. Its methods must not call its budget.
type Holder interface {
	// LingeringBytes returns the size of what only ended subscriptions need.
	LingeringBytes() int64
	// Shed frees the part of that which is least likely to be needed.
	Shed()
}

// A Budget limits what its holders keep. The largest holder sheds first, so a busy group does not
// take the few commands that a quiet one keeps. The zero value is empty, and nil has no limit. It
// is safe for concurrent use.
type Budget struct {
	mu sync.Mutex
	// Guarded by mu.

	held  map[Holder]int64 // without zeros
	total int64
}

// Update follows a change of a holder's bytes. The caller holds no lock of any holder.
func (b *Budget) Update(h Holder) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count(h)
	for b.total > lingeringBytesMax {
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
