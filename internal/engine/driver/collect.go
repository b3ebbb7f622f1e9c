package driver

import (
	"time"

	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/node"
)

// Each batch costs all members a frame, a write and several turns, however few commands it has. So
// a leader keeps new commands until it has enough for a batch, or until waiting no longer pays.
// They wait among the held requests, which keeps their order, fences and timeouts.
//
// For any callers, waiting pays while the leader's disk writes an uncommitted batch. The followers'
// disks write that batch, too, so the commands would mostly have to wait anyway. At worst they lose
// the time of one write. Callers that await their results gain by a longer wait (gather.go).
//
// Beside other busy groups, a leader does not collect: its batch would just miss their next write.

// collectingWriteMax is the longest write for which a leader collects commands. A slower disk may
// be the only slow one.
const collectingWriteMax = 2 * time.Millisecond

// collectedMin is the number of commands that are worth a batch of their own during a write, if
// they are also half of the open ones.
const collectedMin = 8

// beginTurn decides whether the commands of this turn wait for the next batch.
func (d *dispatcher) beginTurn() {
	shared := d.disk.Shared
	d.leadsAlone = d.node.Role() == node.Leader && shared != nil && shared.WritesAlone()
	if !d.leadsAlone {
		d.gatherer.stop()
	}
	log := d.storage.Log()
	isWriting := len(d.held.inflight) > 0 && log.Commit() < log.LastIndex()
	d.isCollecting = d.gatherer.isGathering() || d.leadsAlone && isWriting && d.isDiskQuick()
}

// releaseCollected dispatches the collected commands if there are enough.
func (d *dispatcher) releaseCollected() {
	if !d.isCollecting {
		return
	}
	p := d.pipeline()
	isEnough := p.held >= max(collectedMin, p.open()/2)
	if d.gatherer.isGathering() {
		isEnough = d.gatherer.release(p)
	}
	if isEnough {
		d.isCollecting = false
		d.dispatchWaiting()
	}
}

// endCollecting follows the proposals of a turn. Under a test's scheduler, whose runs must be
// repeatable, a leader measures no time, and so never gathers.
func (d *dispatcher) endCollecting() {
	g := &d.gatherer
	if d.leadsAlone && !g.isGathering() && d.cfg.Scheduler == nil {
		g.measure(d.pipeline(), d.held.latestSyncTime)
	}
	var deadline time.Duration
	if g.isGathering() && len(d.waiting.held) > 0 {
		deadline = g.crowd.deadline
	}
	d.wakeAt(deadline)
}

// wakeAt asks for a turn at a time of stats.Now, or for none if that is zero. Ticks are too coarse.
func (d *dispatcher) wakeAt(deadline time.Duration) {
	switch {
	case deadline == d.deadline:
	case deadline == 0:
		d.timer.Stop()
	case d.timer == nil:
		d.timer = time.AfterFunc(deadline-stats.Now(), func() {
			d.mailbox.PostUserMessage(ticksPassed{})
		})
	default:
		d.timer.Reset(deadline - stats.Now())
	}
	d.deadline = deadline
}

func (d *dispatcher) pipeline() pipeline {
	log := d.storage.Log()
	return pipeline{stats.Now(), log.Commit(), log.LastIndex(), len(d.waiting.held)}
}

// isDiskQuick ignores the real time under a test's scheduler, whose runs must be repeatable.
func (d *dispatcher) isDiskQuick() bool {
	if d.cfg.Scheduler != nil {
		return d.cfg.IsDiskQuick
	}
	return max(d.held.latestSyncTime, stats.Now()-d.held.inflight[0].start) <= collectingWriteMax
}
