package health

import (
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// A workProgress times the work that waits for the applier. It shows a machine that queries or
// reads hold up while no command waits. Times are in ticks.
type workProgress struct {
	waiting core.Backlog
	// finished counts the applier's items that were done at the last update.
	finished node.Index
	// movedAt is the time at which the applier has last finished something, or had nothing to do.
	movedAt int64
}

func (w *workProgress) update(finished, due node.Index, now int64) {
	if finished != w.finished || w.waiting.IsEmpty() {
		w.finished, w.movedAt = finished, now
	}
	w.waiting.Update(finished, due, now)
}

// stall returns the time for which the applier has finished nothing, given its present count.
func (w *workProgress) stall(finished node.Index, now int64) int64 {
	if finished != w.finished || w.waiting.IsEmpty() {
		return 0
	}
	return now - w.movedAt
}

// delay returns the time for which the oldest work has waited, if the applier has moved since then.
func (w *workProgress) delay(now int64) int64 {
	if w.waiting.Delay(w.movedAt) == 0 {
		return 0
	}
	return w.waiting.Delay(now)
}
