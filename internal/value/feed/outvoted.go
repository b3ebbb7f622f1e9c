package feed

import (
	"example.com/raftactor/internal/contract/hooks"
)

// SetOutvoted implements [hooks.Results].
func (h *History) SetOutvoted(isOutvoted bool) {
	h.mu.Lock()
	hasBegun := isOutvoted && !h.isOutvoted
	if h.isOutvoted = isOutvoted; hasBegun {
		h.distrust(h.end)
		h.blocks, h.tail, h.bytes = nil, nil, 0 // a running write still needs its blocks' buffers
		if h.archive != nil {
			h.writer.mustClear = true
			h.startWriter()
		}
	}
	h.mu.Unlock()
	if hasBegun {
		h.budget.update(h)
	}
}

// distrust makes the history end at a position, and hides all results up to it from readers, even
// those that they have already fetched. The caller holds mu.
func (h *History) distrust(through hooks.Position) {
	h.end = through
	h.recordLoss(through, Outvoted)
	h.trustedAfter.Store(uint64(through.Index))
	h.wake()
}
