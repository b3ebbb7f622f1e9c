package feed

import (
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// An Outline describes what a history contains and lacks. Members send it to clients as it is, so
// its fields have fixed sizes, and keep their order.
type Outline struct {
	// First is the index of the oldest command, or zero. End is the position of the last command, or
	// of the snapshot that the state machine has restored since.
	First node.Index
	End   hooks.Position
	// Loss is the newest loss since the member's start. It omits evictions from the archive.
	Loss Loss
	// Imported is the index of the group's imported state, if the state machine has restored that
	// state since the member's start. Otherwise it is zero.
	Imported node.Index
}

// A Loss is a run of commands that a history has dropped or skipped.
type Loss struct {
	// Through is the position at which the run ends.
	Through hooks.Position
	Cause   Cause
}

// A Cause is the reason for a [Loss].
type Cause uint8

const (
	// Evicted means that a history without an archive has exceeded its memory, or was told to forget.
	Evicted Cause = iota + 1
	// Unwritten means that the archive has failed or fallen behind.
	Unwritten
	// Skipped means that the state machine has restored a snapshot instead of applying the commands.
	// After a restart, the archive may contain them.
	Skipped
	// Restarted is Skipped for the first snapshot of a history without an archive.
	Restarted
	// Outvoted means that the results may be wrong.
	Outvoted
)

// Outline returns the present outline.
func (h *History) Outline() Outline {
	first := h.Extent().First
	h.mu.Lock()
	defer h.mu.Unlock()
	return Outline{First: first, End: h.end, Loss: h.loss, Imported: h.imported}
}

// The callers of the remaining methods hold mu.

func (h *History) recordLoss(through hooks.Position, cause Cause) {
	if through.Index > h.loss.Through.Index {
		h.loss = Loss{through, cause}
	}
}

// recordSkip records the loss of the commands from the history's end up to a snapshot.
func (h *History) recordSkip(snapshot hooks.Position) {
	if snapshot.Term == 1 && snapshot.Time == 0 { // it precedes the first election
		h.imported = snapshot.Index
	}
	switch {
	case h.cross(h.end.Index) >= snapshot.Index: // the jump after a recovery skips no command
	case h.archive == nil && h.end.Index == 0:
		h.recordLoss(snapshot, Restarted)
	default:
		h.recordLoss(snapshot, Skipped)
	}
}

// recordDrop records the loss of a block that leaves the memory, unless the archive has it.
func (h *History) recordDrop(b *memoryBlock) {
	last := hooks.Position{Index: b.Last, Term: b.Term, Time: b.LastTime()}
	if h.archive == nil {
		h.recordLoss(last, Evicted)
	} else if !b.isStored {
		h.recordLoss(last, Unwritten)
	}
}
