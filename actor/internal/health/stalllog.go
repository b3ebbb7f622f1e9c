package health

import (
	"time"

	"example.com/raftactor/node"
)

// stallLogInterval is the minimum time between two "machine stalled" records of the same log level.
// Without it, a state machine whose delay hovers around the limit would flood the logger.
const stallLogInterval = time.Minute

// A stallLog decides when, and at which level, a leader logs that its state machine is stalled. A
// state machine that is behind but advances is normal after a burst, and is logged as Info. Only a
// state machine that makes no progress causes a warning. Times are ticks of Member.ActiveClock.
type stallLog struct {
	// applied is the state machine's applied index, and finished counts its completed work items.
	applied, finished node.Index
	// progressAt is the tick at which applied or finished last changed.
	progressAt int64
	// beganAsLeader is true if the current stall began while the member was the leader. The stall
	// then deserves a warning even if the member has stepped down since. The warning resets the
	// field.
	beganAsLeader bool
	// nextInfo and nextWarning are the earliest ticks for the next record of each log level.
	nextInfo, nextWarning int64
}

// logStall logs a stall of the leader's state machine. It must run before publishCause, because it
// detects a new stall by comparing cause with the previously published cause.
func (f *fitness) logStall(cause string, applied, finished node.Index) {
	const record = "machine stalled; a voter that is much faster would take over"
	l := &f.stallLog
	if applied != l.applied || finished != l.finished {
		l.applied, l.finished, l.progressAt = applied, finished, f.ActiveClock
	}
	isNew := cause != f.unfitCause() && f.Node.Role() == node.Leader
	l.beganAsLeader = cause == causeMachineStalled && (l.beganAsLeader || isNew)
	if !l.beganAsLeader {
		return
	}
	next := f.ActiveClock + f.Ticks(stallLogInterval)
	isStill := f.ActiveClock-l.progressAt >= f.machineLimit()
	switch {
	case isStill && f.ActiveClock >= l.nextWarning:
		l.beganAsLeader, l.nextWarning = false, next
		f.Logger.Warn(record)
	case !isStill && isNew && f.ActiveClock >= l.nextInfo:
		l.nextInfo = next
		f.Logger.Info(record)
	}
}
