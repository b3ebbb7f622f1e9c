package member

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/heap"
)

const (
	// memoryInterval is the time between two measurements of the heap.
	memoryInterval = 5 * time.Second
	// The status note about memory appears when the heap exceeds memoryNearPercent of the limit, and
	// disappears when it falls to memoryAmplePercent. The gap keeps a heap near the threshold from
	// being logged repeatedly.
	memoryNearPercent, memoryAmplePercent = 80, 70
)

// A memoryWatch warns before the states of a process outgrow its memory. It never rejects a
// command, because whether a command takes effect depends on the log alone.
type memoryWatch struct {
	shared *systemState
	// timer is nil while the process has no members. Guarded by the mutex of the process.
	timer *time.Timer
	// note is the warning for the members' statuses, or nil while there is enough memory.
	note atomic.Pointer[string]
}

// setRunning starts or stops the measurements. The caller holds the mutex of the process.
func (w *memoryWatch) setRunning(isRunning bool) {
	switch {
	case isRunning && w.timer == nil:
		w.timer = time.AfterFunc(memoryInterval, w.tick)
	case !isRunning && w.timer != nil:
		w.timer.Stop()
		w.timer = nil
	}
}

func (w *memoryWatch) tick() {
	usage := heap.Measure()
	if members := w.shared.running(); len(members) > 0 && w.record(usage) {
		members[0].Logger().Warn(usage.Warning(), "live-bytes", usage.LiveBytes)
	}
	w.shared.mu.Lock()
	defer w.shared.mu.Unlock()
	if w.timer != nil {
		w.timer.Reset(memoryInterval)
	}
}

// record updates the note, and reports whether there is a new or changed note.
func (w *memoryWatch) record(usage heap.Usage) (isNew bool) {
	before := w.note.Load()
	if !usage.Exceeds(memoryNearPercent) && (before == nil || !usage.Exceeds(memoryAmplePercent)) {
		w.note.Store(nil)
		return false
	}
	note := usage.Warning()
	w.note.Store(&note)
	return before == nil || *before != note
}
