package health

import (
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/node"
)

// A workProgress measures how long work waits for the applier, the actor that runs the state
// machine. Unlike the applied index, it reveals a state machine that is blocked by queries or reads
// while no command waits. Times are in ticks.
type workProgress struct {
	waiting core.Backlog
	// finished is the number of work items that the state machine had completed at the last update.
	finished node.Index
	// progressAt is the last tick at which the state machine made progress or was idle.
	progressAt int64
}

func (w *workProgress) update(finished, due node.Index, now int64) {
	if finished != w.finished || w.waiting.IsEmpty() {
		w.finished, w.progressAt = finished, now
	}
	w.waiting.Update(finished, due, now)
}

// stall returns how long the state machine has made no progress although work is waiting. finished
// is the current number of completed work items.
func (w *workProgress) stall(finished node.Index, now int64) int64 {
	if finished != w.finished || w.waiting.IsEmpty() {
		return 0
	}
	return now - w.progressAt
}

// delay returns how long the oldest work item has waited. It returns zero if the state machine has
// made no progress since that item arrived, which is the case that stall measures.
func (w *workProgress) delay(now int64) int64 {
	if w.waiting.Delay(w.progressAt) == 0 {
		return 0
	}
	return w.waiting.Delay(now)
}
