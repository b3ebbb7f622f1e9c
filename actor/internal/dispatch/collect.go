package dispatch

import (
	"time"

	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/node"
)

// This file holds commands back until their batch has the size that batcher.go computes. The
// commands wait in waitingRequests.held, so their order, term fences and timeouts still apply.
//
// If other busy groups share the leader's store, the leader holds nothing back: its commands would
// miss the store's next write, which happens anyway.

// beginCollecting decides whether the commands of this turn are held back to form a larger batch.
func (d *Dispatcher) beginCollecting() {
	shared := d.member.StorageHooks.Shared
	d.isSoleWriter = d.member.Node.Role() == node.Leader && shared != nil && shared.WritesAlone()
	if !d.isSoleWriter {
		d.batcher.reset()
	}
	d.isCollecting = d.isSoleWriter && d.batcher.holds(d.pipeline())
}

// releaseCollected dispatches the batch if the commands of this turn have completed it.
func (d *Dispatcher) releaseCollected() {
	if d.isCollecting && !d.batcher.holds(d.pipeline()) {
		d.isCollecting = false
		d.dispatchWaiting()
	}
}

// endCollecting updates the batcher after the proposals of a turn are submitted, and sets the timer
// for the next batch's deadline. The batcher's measurements depend on real time. They are skipped
// under a test scheduler, whose runs must be repeatable.
func (d *Dispatcher) endCollecting() {
	if d.isSoleWriter && d.member.Config.Scheduler == nil {
		d.batcher.endTurn(d.pipeline(), d.syncs.LatestDuration())
	}
	var deadline time.Duration
	if len(d.waiting.held) > 0 {
		deadline = d.batcher.trial.deadline
		if deadline == 0 && d.isSoleWriter && d.batcher.isCrowded(d.pipeline()) {
			deadline = d.batcher.crowdDeadline
		}
	}
	d.wakeAt(deadline)
}

// wakeAt sets the timer that wakes the raft actor at deadline, a value of stats.Now. A zero
// deadline stops the timer. Ticks are too coarse for the deadline of a batch.
func (d *Dispatcher) wakeAt(deadline time.Duration) {
	switch {
	case deadline == d.deadline:
	case deadline == 0:
		d.timer.Stop()
	case d.timer == nil:
		d.timer = time.AfterFunc(deadline-stats.Now(), d.member.Wake)
	default:
		d.timer.Reset(deadline - stats.Now())
	}
	d.deadline = deadline
}

func (d *Dispatcher) pipeline() pipeline {
	log := d.member.Storage.Log()
	p := pipeline{
		now: stats.Now(), commit: log.Commit(), last: log.LastIndex(),
		held: len(d.waiting.held) + d.waiting.heldInBursts,
	}
	p.isWritingQuickly = d.syncs.IsWriting() && p.commit < p.last && d.isDiskQuick()
	return p
}

// isDiskQuick reports whether neither the latest sync nor a running sync has taken longer than
// quickWriteMax. Runs under a test scheduler must be repeatable, so they use a configured answer.
func (d *Dispatcher) isDiskQuick() bool {
	if d.member.Config.Scheduler != nil {
		return d.member.Config.IsDiskQuick
	}
	return max(d.syncs.LatestDuration(), d.syncs.OldestAge()) <= quickWriteMax
}
