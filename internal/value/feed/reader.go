package feed

import (
	"context"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
)

// A Reader is a [hooks.ResultReader]. While it is open, its history prefers to keep the blocks that
// it needs in memory.
type Reader struct {
	history *History
	// forgotten is the index up to which the reader must find no commands.
	forgotten node.Index
	records   block.Reader
	// key is the reader's key in History.readers. It is guarded by the history's mutex, as is
	// isClosed.
	key      node.Index
	isClosed bool
}

// NewReader implements [hooks.Results].
func (h *History) NewReader(after node.Index) hooks.ResultReader { return h.ReaderAfter(after) }

// ReaderAfter returns a reader that needs the commands after an index.
func (h *History) ReaderAfter(index node.Index) *Reader {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.readers == nil {
		h.readers = map[node.Index]int{}
	}
	h.readers[index]++
	return &Reader{history: h, forgotten: h.forgotten, key: index}
}

// Next implements [hooks.ResultReader].
func (r *Reader) Next(after node.Index, a *hooks.Applied) hooks.Presence {
	after = r.history.cross(after)
	for {
		if uint64(after) < r.history.trustedAfter.Load() {
			return hooks.NotInMemory
		}
		var isFound bool
		if a.Result, isFound = r.records.Next(after, &a.Command); isFound {
			return hooks.Present
		}
		presence, hasFreed := r.refill(after)
		if hasFreed {
			r.history.budget.update(r.history)
		}
		if presence != hooks.Present {
			return presence
		}
	}
}

// refill continues with the block in memory that has the command after an index. hasFreed reports
// whether the history may need less memory.
func (r *Reader) refill(after node.Index) (_ hooks.Presence, hasFreed bool) {
	h := r.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if after = h.cross(after); after >= h.end.Index { // the jump may have happened just now
		return hooks.NotYetApplied, h.tail == nil && r.moveTo(h.end.Index)
	}
	b := h.search(after)
	if b == nil || b.After > after || after < r.forgotten {
		return hooks.NotInMemory, r.moveTo(after)
	}
	b.isShared = true
	r.records.Continue(&b.Block)
	if b == h.tail {
		return hooks.Present, r.moveTo(b.After)
	}
	return hooks.Present, r.moveTo(b.Last)
}

// Fetch implements [hooks.ResultReader].
func (r *Reader) Fetch(after node.Index) (missingThrough node.Index) {
	after = r.history.cross(after)
	if floor := max(r.forgotten, node.Index(r.history.trustedAfter.Load())); after < floor {
		return floor
	}
	missingThrough = r.history.Floor(after).Index
	archive := r.history.loadArchive()
	if archive == nil {
		return missingThrough
	}
	b := archive.Read(after)
	switch {
	case b == nil:
		return missingThrough
	case b.After > after:
		return min(b.After, missingThrough)
	}
	r.records.Reset(b)
	return 0
}

// Close implements [hooks.ResultReader].
func (r *Reader) Close() {
	h := r.history
	h.mu.Lock()
	hasFreed := !r.isClosed && r.leave()
	r.isClosed = true
	h.mu.Unlock()
	if hasFreed {
		h.budget.update(h)
	}
}

// moveTo records that the reader needs only the blocks after an index. It reports whether it was
// the last reader at its former place. The caller holds the history's mutex, as for leave.
func (r *Reader) moveTo(index node.Index) (wasLast bool) {
	if index == r.key || r.isClosed {
		return false
	}
	r.history.readers[index]++
	wasLast, r.key = r.leave(), index
	return wasLast
}

func (r *Reader) leave() (wasLast bool) {
	h := r.history
	if h.readers[r.key]--; h.readers[r.key] > 0 {
		return false
	}
	delete(h.readers, r.key)
	h.dropUnneeded()
	return true
}

// Floor returns the position up to which the commands after an index are not in memory.
func (h *History) Floor(after node.Index) hooks.Position {
	h.mu.Lock()
	defer h.mu.Unlock()
	if b := h.search(h.cross(after)); b != nil {
		return b.after
	}
	return h.end
}

// Wait waits until the history ends after an index. It returns the error of ctx only if it does
// not.
func (h *History) Wait(ctx context.Context, after node.Index) error {
	for changed := h.changedAfter(after); changed != nil; changed = h.changedAfter(after) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

// changedAfter returns a channel to wait for, or nil if the history ends after an index.
func (h *History) changedAfter(index node.Index) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cross(index) < h.end.Index {
		return nil
	}
	if h.changed == nil {
		h.changed = make(chan struct{})
	}
	return h.changed
}
