package feed

import (
	"math/rand/v2"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
)

// writeBytes is the most that waits for one write. Each write is due at a random part of it, from a
// quarter on. All members apply the same commands, so they would otherwise write at the same
// moment, and delay the logs of a whole quorum. On the cloud model, that raised the 99th percentile
// by 13 %.
const writeBytes = 1 << 20

// writerState describes the goroutine that moves blocks to the archive. It exists only while it has
// work.
type writerState struct {
	isRunning bool
	// hasFailed is true if the last write has failed. Its blocks stay in memory for the next one.
	hasFailed bool
	// through is the index up to which blocks must not wait for a larger write.
	through node.Index
	cuts    []cut
	// earlyBytes is the distance of the next write from writeBytes.
	earlyBytes int64
	// mustClear is true until the writer has begun to delete the archive's blocks.
	mustClear bool
}

// A cut asks for a [hooks.Archive.Cut] after the command at an index. done is closed afterwards.
type cut struct {
	index node.Index
	done  chan struct{}
}

// Cut is called when the state machine captures a snapshot. wait returns when the commands so far
// are durable, or the archive has failed. A failure leaves a hole, and must not fail the snapshot.
func (h *History) Cut() (wait func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	done := h.cut()
	return func() { <-done }
}

// flush starts to write all commands so far.
func (h *History) flush() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.writeAll()
}

// write runs on the writer's goroutine.
func (h *History) write(archive hooks.Archive) {
	defer h.budget.update(h)
	for {
		taken, done, mustClear := h.take()
		switch {
		case mustClear:
			archive.Clear()
		case len(taken) > 0:
			blocks := make([]*block.Block, len(taken))
			for k, b := range taken {
				blocks[k] = &b.Block
			}
			h.onWritten(taken, archive.Append(blocks))
			h.budget.update(h)
		case done != nil:
			archive.Cut()
			close(done)
		default:
			return
		}
	}
}

// take returns the next work: to clear the archive, the blocks for one write, or the channel of a
// cut that is due. If there is none, the writer has ended. After a failure, it only makes the
// waiting cuts.
func (h *History) take() (taken []*memoryBlock, done chan struct{}, mustClear bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := &h.writer
	if w.mustClear {
		w.mustClear = false
		return nil, nil, true
	}
	if !w.hasFailed {
		taken = append(taken, h.nextWrite()...)
	}
	for _, b := range taken {
		b.isWriting = true
	}
	if len(taken) == 0 && len(w.cuts) > 0 {
		done, w.cuts = w.cuts[0].done, w.cuts[1:]
	}
	w.isRunning = len(taken) > 0 || done != nil
	return taken, done, false
}

func (h *History) onWritten(taken []*memoryBlock, count int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for k, b := range taken {
		b.isWriting, b.isStored = false, k < count
	}
	h.writer.hasFailed, h.writer.earlyBytes = count < len(taken), rand.Int64N(writeBytes*3/4)
	h.dropUnneeded()
}

// The callers of the remaining methods hold mu.

// nextWrite returns the blocks for one write, if it is due.
func (h *History) nextWrite() []*memoryBlock {
	w, blocks := &h.writer, h.unstored()
	count, bytes := 0, int64(0)
	for _, b := range blocks {
		if b == h.tail || bytes >= writeBytes || len(w.cuts) > 0 && b.Last > w.cuts[0].index {
			break
		}
		count, bytes = count+1, bytes+max(b.size(), block.Alignment)
	}
	if count == 0 || bytes < writeBytes-w.earlyBytes && blocks[0].Last > w.through {
		return nil
	}
	return blocks[:count]
}

func (h *History) cut() <-chan struct{} {
	done := make(chan struct{})
	if h.archive == nil {
		close(done)
		return done
	}
	h.writer.cuts = append(h.writer.cuts, cut{h.end.Index, done})
	h.writeAll()
	return done
}

func (h *History) writeAll() {
	h.tail, h.writer.through = nil, h.end.Index
	h.startWriter()
}

func (h *History) writeIfDue() {
	if h.archive != nil && !h.writer.isRunning && len(h.nextWrite()) > 0 {
		h.startWriter()
	}
}

func (h *History) startWriter() {
	if !h.writer.isRunning {
		h.writer.isRunning, h.writer.hasFailed = true, false
		go h.write(h.archive)
	}
}
