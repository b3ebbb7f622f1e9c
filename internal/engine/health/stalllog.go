package health

import (
	"time"

	"example.com/raftactor/node"
)

// stallLogPause limits the records of each level for a machine whose backlog stays near the limit.
const stallLogPause = time.Minute

// A stallLog decides how a leader logs that its machine is stalled. A backlog that advances is the
// ordinary result of a burst, so only a machine that stands still gets a warning. Times are on the
// clock of the fitness.
type stallLog struct {
	// applied and finished are the machine's progress, which was last seen to change at movedAt.
	applied, finished node.Index
	movedAt           int64
	// isOfLeader: the present stall has begun while the member led. It may hand over meanwhile.
	isOfLeader bool
	// nextInfo and nextWarning are the earliest times for further records.
	nextInfo, nextWarning int64
}

// logStall precedes publishCause.
func (f *fitness) logStall(cause string, applied, finished node.Index) {
	const record = "machine stalled; a voter that is much faster would take over"
	l := &f.stallLog
	if applied != l.applied || finished != l.finished {
		l.applied, l.finished, l.movedAt = applied, finished, f.ActiveClock
	}
	isNew := cause != f.unfitCause() && f.Node.Role() == node.Leader
	l.isOfLeader = cause == causeMachineStalled && (l.isOfLeader || isNew)
	if !l.isOfLeader {
		return
	}
	next, isStill := f.ActiveClock+f.Ticks(stallLogPause), f.ActiveClock-l.movedAt >= f.machineLimit()
	switch {
	case isStill && f.ActiveClock >= l.nextWarning:
		l.isOfLeader, l.nextWarning = false, next
		f.Logger.Warn(record)
	case !isStill && isNew && f.ActiveClock >= l.nextInfo:
		l.nextInfo = next
		f.Logger.Info(record)
	}
}
