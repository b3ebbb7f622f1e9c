package dispatch

import (
	"time"

	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/node"
)

// This file applies the rule of batcher.go. The commands for the next batch wait among the held
// requests, which keeps their order, fences and timeouts.
//
// Beside other busy groups, a leader holds nothing back: its batch would miss their next write.

// beginCollecting decides whether the commands of this turn wait for the next batch.
func (d *Dispatcher) beginCollecting() {
	shared := d.Disk.Shared
	d.leadsAlone = d.Node.Role() == node.Leader && shared != nil && shared.WritesAlone()
	if !d.leadsAlone {
		d.batcher.reset()
	}
	d.isCollecting = d.leadsAlone && d.batcher.holds(d.pipeline())
}

// releaseCollected dispatches the batch if the commands of this turn have completed it.
func (d *Dispatcher) releaseCollected() {
	if d.isCollecting && !d.batcher.holds(d.pipeline()) {
		d.isCollecting = false
		d.dispatchWaiting()
	}
}

// endCollecting follows the proposals of a turn. Under a test's scheduler, whose runs must be
// repeatable, a leader measures no time, and so never lingers.
func (d *Dispatcher) endCollecting() {
	if d.leadsAlone && d.Config.Scheduler == nil {
		d.batcher.endTurn(d.pipeline(), d.syncs.LatestTime())
	}
	var deadline time.Duration
	if len(d.waiting.held) > 0 {
		deadline = d.batcher.trial.deadline
	}
	d.wakeAt(deadline)
}

// wakeAt asks for a turn at a time of stats.Now, or for none if that is zero. Ticks are too coarse.
func (d *Dispatcher) wakeAt(deadline time.Duration) {
	switch {
	case deadline == d.deadline:
	case deadline == 0:
		d.timer.Stop()
	case d.timer == nil:
		d.timer = time.AfterFunc(deadline-stats.Now(), d.Wake)
	default:
		d.timer.Reset(deadline - stats.Now())
	}
	d.deadline = deadline
}

func (d *Dispatcher) pipeline() pipeline {
	log := d.Storage.Log()
	p := pipeline{
		now: stats.Now(), commit: log.Commit(), last: log.LastIndex(), held: len(d.waiting.held),
	}
	p.isWritingQuickly = d.syncs.IsWriting() && p.commit < p.last && d.isDiskQuick()
	return p
}

// isDiskQuick ignores the real time under a test's scheduler, whose runs must be repeatable.
func (d *Dispatcher) isDiskQuick() bool {
	if d.Config.Scheduler != nil {
		return d.Config.IsDiskQuick
	}
	return max(d.syncs.LatestTime(), d.syncs.OldestAge()) <= quickWriteMax
}
