package feed

import (
	"math"
	"slices"
	"sort"

	"example.com/raftactor/node"
)

// A usage divides the memory of a history by what dropping it would cost. It omits the newest large
// block while a reader or a working archive has yet to take it, so that no result is too large to
// be kept. That includes a stored block, because a small archive drops it at once.
type usage struct {
	// spare is the size of the blocks that the archive has stored. Without an archive, it is the
	// size of the blocks that no open reader needs. Dropping them harms no open reader.
	spare int64
	// due is the size of the blocks that wait for the archive or, without one, for a reader.
	// Dropping them causes a hole.
	due int64
	// writing is the size of the running write, up to writeBytes. Its blocks cannot be dropped.
	writing int64
	// idle is the size of the blocks that a write could free now.
	idle int64
}

func (u *usage) add(other usage, sign int64) {
	u.spare, u.due = u.spare+sign*other.spare, u.due+sign*other.due
	u.writing, u.idle = u.writing+sign*other.writing, u.idle+sign*other.idle
}

// usage returns the memory that counts towards the budget.
func (h *History) usage() (u usage) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isClosed {
		return usage{}
	}
	u.spare = h.bytes
	slowest, canWrite := h.slowestReader(), h.archive != nil && !h.writer.hasFailed
	var omitted, unwritten int64
	for _, b := range slices.Backward(h.blocks) {
		isNeeded := b.Last > slowest
		if b.isStored && (omitted > 0 || !isNeeded) || h.archive == nil && !isNeeded {
			break
		}
		switch {
		case b.isWriting:
			u.writing = min(u.writing+b.size(), writeBytes)
		case omitted == 0 && b.size() > blockBytes && (canWrite || isNeeded):
			omitted = b.size()
		case b.isStored:
			continue
		default:
			u.due += b.size()
		}
		if u.spare -= b.size(); !b.isStored {
			unwritten += b.size()
		}
	}
	if h.archive == nil {
		above := max(0, u.spare+u.due-max(0, h.ownBytes))
		u.spare = min(u.spare, max(0, above-u.due))
		u.due = min(u.due, above)
	} else if canWrite && !h.writer.isRunning {
		u.idle = unwritten
	}
	return u
}

// shed drops the oldest block that is not being written. If the disk does not keep up, that causes
// a hole.
func (h *History) shed() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if k := slices.IndexFunc(h.blocks, func(b *memoryBlock) bool { return !b.isWriting }); k >= 0 {
		h.drop(k)
	}
}

// The callers of the remaining methods hold mu.

// slowestReader returns the lowest index after which a reader needs the blocks in memory. A reader
// that has fallen behind them does not count.
func (h *History) slowestReader() node.Index {
	slowest := node.Index(math.MaxUint64)
	for index := range h.readers {
		if len(h.blocks) > 0 && index >= h.blocks[0].After {
			slowest = min(slowest, index)
		}
	}
	return slowest
}

// dropUnneeded drops the oldest blocks, as far as the archive has them and all readers have passed
// them. A closed history keeps only the passed blocks that still have to be written.
func (h *History) dropUnneeded() {
	isDroppable := func() bool {
		return len(h.blocks) > 0 && h.blocks[0] != h.tail &&
			(h.isArchived(h.blocks[0]) || h.isClosed && (h.blocks[0].isStored || h.archive == nil))
	}
	if !isDroppable() {
		return
	}
	for slowest := h.slowestReader(); isDroppable() && h.blocks[0].Last <= slowest; {
		h.drop(0)
	}
}

// isArchived reports whether the archive still has a block. On a small volume, it drops a large
// block at once. That block stays in memory as far as the budget allows, because a subscriber whose
// message is lost needs it again.
func (h *History) isArchived(b *memoryBlock) bool {
	if !b.isStored {
		return false
	}
	first := h.archive.Extent().First
	return first != 0 && first <= b.First
}

func (h *History) drop(k int) {
	b := h.blocks[k]
	h.recordDrop(b)
	copy(h.blocks[1:], h.blocks[:k])
	h.blocks[0] = nil
	h.blocks, h.bytes = h.blocks[1:], h.bytes-b.size()
	if b == h.tail {
		h.tail = nil
	}
	if !b.isShared && b.size() == blockBytes {
		buffers.Put((*[blockBytes]byte)(b.Data[:blockBytes]))
	}
}

// unstoredBytes returns the length of the blocks that the archive lacks.
func (h *History) unstoredBytes() (bytes int64) {
	for _, b := range h.unstored() {
		bytes += int64(len(b.Data))
	}
	return bytes
}

// unstored returns the blocks that the archive lacks, which follow all stored ones.
func (h *History) unstored() []*memoryBlock {
	return h.blocks[sort.Search(len(h.blocks), func(k int) bool { return !h.blocks[k].isStored }):]
}
